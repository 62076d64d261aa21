//! The table of what can happen in a run: its weight, the topic that chooses its rows, and its sentence.
//!
//! `{name}` is a value of the [finding](super::Finding). Of `[one|other]`, the first part is said whose values are all
//! known, or else none. Only what has ended has a `{length}`, and only what has not is `{lasting}`.

use super::Topic;

macro_rules! table {
    ($($what:ident $weight:literal $topic:ident $sentence:literal)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(in crate::drawing) enum What { $($what),* }

        /// In the order of the variants.
        pub(super) const ROWS: &[(u32, Topic, &str)] = &[$(($weight, Topic::$topic, $sentence)),*];
    };
}

table! {
    Lost 95 Traffic "{amount} lost[ within {length}][ {after}][, and counting{lasting}][: {reason}]"
    LostMostly 95 Traffic "{amount} lost, {part} of them [{after}|because {reason}]"
    LostByStream 95 Traffic "Requests lost[ {after}]: {amount}[; {reason}]"
    LostUncounted 95 Traffic "Requests are [lost for {length}|still being lost][ {after}][: {reason}]"
    LostToo 94 Traffic "That includes {amount} lost [{after}|because {reason}]"
    Unanswered 95 Traffic "Requests get no answer[ {after}][: {reason}]"
    Shared 84 Traffic "Of the requests to {stream}, {subject} serves {amount}"
    ServedSlowly 83 Traffic "No request lost, but their median latency is up to {amount} instead of {usual}"
    Served 83 Traffic "No request lost[ {after}]"

    DatabaseFull 92 Database "etcd [reaches its quota of {amount} after {span}|is at its quota of {amount}]\
        [; defragmenting shrinks it to {defragmented}|, and shrinks to {least}]"
    DatabaseLarge 92 Database "etcd's database [grows to {grown}|has {amount}]\
        [; defragmenting shrinks it to {defragmented}|, and shrinks to {least}]"
    Rescaled 90 Autoscaler "The autoscaler scales {subject} from {first} to {amount}\
        [, and {span} later to {last}| in {steps}]"
    RescaledDown 90 Autoscaler "The autoscaler scales {subject} down from {first} to {amount}"
    RescaledSeveral 90 Autoscaler "In {span}, autoscalers rescale {amount}"
    MemoryRunsOut 88 Memory "{subject} [reaches its memory limit of {limit}|grows to {amount} of memory] and is \
        [evicted {evictions}|OOM-killed {kills}|restarted {restarts}]"
    MemoryGrows 53 Memory "{subject} grows to {amount} of memory, from {first} {span} earlier"
    SlowedWrites 86 Latency "The median write takes up to {amount} instead of {least} {after}"
    SlowReads 67 Latency "The median read from the API server takes {amount} at worst, and {least} at best"
    SlowWrites 66 Latency "The median write to the API server takes {amount} at worst, and {least} at best"
    Queried 50 Traffic "DNS gets about {first} queries a second[ at first, and {last} in the end]"
    Measured 49 Measure "In {span}, {subject} [stays at {only}|goes from {first} to {last}|is between {low} and {high}]"

    Crashed 87 Outage "{subject} {reason}[ {times}]: [still down{lasting}|down for {sum} in all|down for {amount}]"
    ManyFaults 85 Outage "{amount} in {span}[: {subject} lacks pods for {short} in all, with {fewest} ready at worst]"
    NodeUnreachable 82 Outage "{cause}: [{subject} ]NotReady after {noticed}, \
        [{amount} evicted after {evicted}|no pod evicted]"
    Failover 82 Outage "The leader fails: {subject} takes over after {length}"
    Handover 82 Outage "The leader releases its lease: {subject} takes over after {length}"
    Unscheduled 81 Outage "{cause}: [pod {pod} is|new pods of {subject} are] [pending for {length}|still pending]"
    Surplus 81 Outage "{cause}: {subject} keeps {amount} instead of {wanted}[ for {length}]"
    Short 81 Outage "{cause}: {subject} [waits {length} for its {amount}|has {ready} of {amount} ready\
        |is not ready for {length}|is still not ready]"
    RecoversLate 81 Outage "{cause}: {subject} falls to {fewest} of {amount}, and recovers {length} after the fault"
    PowerLost 80 Outage "{cause}: [NotReady after {noticed}|still Ready for the cluster][, {replaced} replaced after \
        {length}|, {back} back after {length}|; all pods are ready again after {length}|, {missing} of {amount} not \
        replaced after {span}|, {amount} not replaced after {span}|; no pod is lost{harmless}]"
    BackInTurn 80 Comparison "{cause}: {subject} has its pods back after {amount}, {other} after {longer}"
    HitUnevenly 80 Comparison "{cause}: {subject} keeps {ready} of {amount}, {others}"
    CommandHit 78 Outage "{cause}: {subject} [still waits{lasting}|fails after {failed}|waits {waited}|fails]\
        [, {tool} works][, the pod keeps running{single}|, {amount} keep running]"
    Elected 76 Outage "{subject} is the new leader [about {sampled}]{length} after {old} \
        [goes down{down}|is cut off{cut}|fails]"
    LeaseAwaited 68 Outage "After its restart, the {subject} waits {length} for the lease"
    NodesNotReady 67 Outage "{subject} [NotReady for up to {length}{several}|NotReady for {length}|still NotReady]"
    CatchUpCompared 67 Outage "After an outage, {subject} catches up with {amount}, {other} [with {fewer}|does not]"
    CatchUp 65 Outage "{cause}: [after the restart{down}|afterwards] [each{several}|it] \
        [catches up with {amount}|writes nothing]"
    LeaseLost 63 Outage "The {subject} loses its lease and exits\
        [; it leads again {length} later|; it has not led since{lasting}]"
    Rewatched 60 Watches "{cause}: clients open {amount} again"
    Harmless 52 Outage "{cause}: {amount} [stays{single}|stay] ready"
    Fault 50 Outage "{cause}"

    DrainHeld 84 Pods "[Draining {subject} takes {length}|{subject} is not drained after {span}]: \
        a disruption budget refuses the eviction {amount}"
    Evicted 82 Pods "{subject} evicted by the kubelet, for lack of [{reason}|resources]"
    Preempted 82 Pods "{subject} preempted by the scheduler, for a pod of higher priority"
    Rejected 82 Pods "{subject}[ bound to {node}, but] rejected by its kubelet: {reason}"
    AddOnKilled 72 Pods "{subject} out of memory {amount}"
    Restarted 70 Pods "Containers of {subject} restarted {amount}[ in {span}][, those of {other} {fewer}|: {reason}]"
    CrashLoop 69 Pods "CrashLoopBackOff, with back-offs of {back_offs}"
    NodeAdded 65 Pods "A pod of {subject} needs a new node, and is ready {length} after [{reason}|its creation]"
    NodeRemoved 64 Pods "Node {subject} is removed {length} after {workload} is scaled down"
    Apart 61 Scheduling "{subject} runs on {nodes}; {others}"
    Packed 60 Placement "{amount} on {used} of {nodes}, [{pending}|none] pending; \
        they request up to {fullest} % of a node's CPU"
    Drained 57 Pods "Draining {subject} evicts {amount} in {length}"
    Tainted 57 Pods "A taint on {subject} evicts {amount}[, the last after {length}{several}| after {length}]"
    NoImage 57 Pods "{subject} cannot pull the image[ for up to {length}{uneven}| for {length}| {after}][, until {until}]\
        [; 1 other stays ready{single}|; {ready} others stay ready|, with back-offs of {back_offs}]"
    NoVolume 57 Pods "{subject} cannot mount a volume[ {after}]"
    NoContainer 57 Pods "{subject} cannot start[ for up to {length}{uneven}| for {length}]: {reason}"
    NotReady 57 Pods "{subject} running, but still not ready"
    PodsRefused 57 Pods "{subject} stays at {ready} of {amount}: the API server refuses more pods[ (quota {quota})]"
    NoNode 56 Scheduling "{subject} pending[ for up to {length}{uneven}| for {length}|: no node fits] ({reason})\
        [, until {until}]"
    PodsFailed 51 Pods "{subject} failed within {length}[, with back-offs of {back_offs}]"
    JobsCollide 50 CronJobs "CronJob {amount}"
    JobsStarted 50 CronJobs "The CronJob controller starts [{amount} within {span}|a Job]"
    PlacedAside 45 Scheduling "The scheduler picks node {node} for pod {subject}, and skips the cordoned {cordoned}"
    Placed 38 Scheduling "The scheduler picks {node} for {subject}: {fitting} of {amount} [fits{single}|fit]"

    Stopped 62 Containers "[The deleted pod{bare}|A deleted pod of] {subject}[: preStop for {hook}, then {signal}; it\
        | gets {signal}, and] [is killed{killed}|exits] [at{hooked}|after] {span}"
    Unready 58 Containers "A pod of {subject} fails its readiness probe: it is [out of its Service{serves}|not ready]\
        [ for {span}], without a restart"
    Initialized 49 Containers "Container {container} of {subject} starts after {span}, behind {amount}"
    Hooked 49 Containers "{subject} is ready only after its postStart hook of {span}"
    SidecarLast 48 Containers "Sidecar {subject} stops last, {span} after container {container}"
    StoppedSlowly 37 Containers "[The deleted pod{bare}|A deleted pod of] {subject} gets {signal}, and \
        [is killed{killed}|exits] after {span}"

    Released 60 Objects "{subject} is terminating for {length}, until {until} releases {held}"
    NamespaceGone 59 Objects "{subject} gone {length} {after}, with [{pods} and {others}|{amount}]"
    Refused 58 Refusal "The API server refuses {subject} with {reason}: \
        [it accepts {accepted} of {amount}|no {kind} is stored|nothing is stored]"
    Terminating 56 Objects "{subject} is still terminating {after}"
    Updated 54 Command "[{amount} of {subject} updated {length}|The rollout of {subject} has not ended] {after}"
    Stalled 54 Command "The rollout of {subject} [exceeds its progress deadline {length} {after}|does not finish]\
        [; {next} replaces it]"
    Mirrored 50 Command "Deleting its mirror pod does not stop {subject}: the kubelet lists it again after {length}"
    Recreated 49 Objects "{subject} [is deleted, and {next} creates it anew|is back {length} {after}]"
    AllStarted 48 Command "{amount} of {subject} ready {length} {after}"
    ScaledUp 47 Command "{amount} of {subject} ready {length} {after}"
    ScaledBack 47 Command "{subject} is back at {amount} {length} {after}"
    Controlled 46 Objects "{subject} {amount}"
    ProgramWrites 46 Command "{subject} {amount}[, has {refused} refused][ and fails{failed}]"
    ProgramRefused 46 Command "The API server refuses {refused} of {subject}: {reason}"
    Replaced 45 Command "The [{amount} of {subject} are|deleted pod of {subject} is] replaced {length} {after}"
    PodAdded 45 Command "{subject} gets a new pod {length} {after}"
    PodDropped 44 Command "{subject} loses a surplus pod {length} {after}"
    ProgramIdle 44 Command "{subject} {activity}[ for {length}] and [fails{failed}|changes nothing]"
    Completed 44 Command "[{amount} of Job|Pod] {subject} completed {length} {after}"
    ScaledDown 43 Command "{subject} scales down to {amount}; the last surplus pod begins to stop {length} {after}"
    Capacity 43 Capacity "[No pod is ready for {gap}|Never fewer than {amount}, and at most {most} ready or starting]"
    Started 42 Command "[{amount} of|Pod] {subject} ready {length} {after}"
    CommandFailed 39 Command "{subject} [is refused with status {status}|fails with exit code {amount}, and changes \
        nothing]"
    PodsGone 38 Command "[{amount} of|Pod] {subject} gone {length} {after}"
    ObjectGone 36 Objects "{subject} gone {length} {after}"
    Starting 12 Command "{ready} of {amount} of {subject} ready {after}"
}
