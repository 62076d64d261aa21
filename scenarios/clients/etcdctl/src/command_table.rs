//! The commands, groups and global flags of both tools, as a table in the order of their help.
//!
//! Models: etcd v3.6.13 etcdctl/ctlv3/ctl.go, etcdctl/ctlv3/command/*_command.go, etcdutl/ctl.go,
//! etcdutl/etcdutl/*_command.go. A command without a verb is known but not part of this program.

use protocol::command::Effect::{self, Changes, Local, Reads};

use super::Tool;
use super::flags::Takes::{Bool, Duration, Int, List, Text, Uint};
use super::flags::{Flag, Parsed, flag};
use super::replay::{Session, Step};
use super::version::version;
use super::{check, endpoint, fixed_responses, kv, lease, lock, maintenance, member, txn, util_commands, watch};

pub(crate) struct Command {
    /// Such as `lease grant`.
    pub name: &'static str,
    pub effect: Effect,
    /// Whether it usually runs until it is stopped.
    pub is_endless: bool,
    /// Its arguments, as the usage text shows them.
    pub arguments: &'static str,
    pub short: &'static str,
    pub flags: &'static [Flag],
    /// `None`: known, but not simulated.
    pub run: Option<Verb>,
}

impl Command {
    const fn endless(self) -> Command {
        Command { is_endless: true, ..self }
    }
}

pub(crate) type Verb = fn(&mut Session, &Parsed) -> Step<()>;

/// A command that has only subcommands.
pub(crate) struct Group {
    pub name: &'static str,
    /// Its arguments, as the usage text shows them.
    pub arguments: &'static str,
    pub short: &'static str,
    /// Flags of all its subcommands.
    pub flags: &'static [Flag],
}

/// What the command line names, and what a usage text describes.
#[derive(Clone, Copy)]
pub(crate) enum Target {
    Root,
    Group(&'static Group),
    Command(&'static Command),
}

const fn command(
    name: &'static str,
    effect: Effect,
    arguments: &'static str,
    short: &'static str,
    flags: &'static [Flag],
    run: Verb,
) -> Command {
    Command { name, effect, is_endless: false, arguments, short, flags, run: Some(run) }
}

const fn absent(name: &'static str, arguments: &'static str, short: &'static str, flags: &'static [Flag]) -> Command {
    Command { name, effect: Effect::Unknown, is_endless: false, arguments, short, flags, run: None }
}

const CLUSTER: &[Flag] = &[flag("cluster", Bool, "false", "use all endpoints from the cluster member list")];
const fn peer_urls(usage: &'static str) -> Flag {
    flag("peer-urls", Text, "", usage)
}

/// etcdctl's groups.
const GROUPS: &[Group] = &[
    Group { name: "alarm", arguments: "<subcommand>", short: "Alarm related commands", flags: &[] },
    Group { name: "auth", arguments: "<enable or disable>", short: "Enable or disable authentication", flags: &[] },
    Group {
        name: "check",
        arguments: "<subcommand>",
        short: "commands for checking properties of the etcd cluster",
        flags: &[],
    },
    Group { name: "downgrade", arguments: "<TARGET_VERSION>", short: "Downgrade related commands", flags: &[] },
    Group { name: "endpoint", arguments: "<subcommand>", short: "Endpoint related commands", flags: CLUSTER },
    Group { name: "lease", arguments: "<subcommand>", short: "Lease related commands", flags: &[] },
    Group { name: "member", arguments: "<subcommand>", short: "Membership related commands", flags: &[] },
    Group { name: "role", arguments: "<subcommand>", short: "Role related commands", flags: &[] },
    Group { name: "snapshot", arguments: "<subcommand>", short: "Manages etcd node snapshots", flags: &[] },
    Group { name: "user", arguments: "<subcommand>", short: "User related commands", flags: &[] },
];

/// etcdctl's commands, in the order of its help.
const COMMANDS: &[Command] = &[
    command("alarm disarm", Changes, "", "Disarms all alarms", &[], maintenance::alarm_disarm),
    command("alarm list", Reads, "", "Lists all alarms", &[], maintenance::alarm_list),
    absent("auth disable", "", "Disables authentication", &[]),
    absent("auth enable", "", "Enables authentication", &[]),
    command("auth status", Reads, "", "Returns authentication status", &[], fixed_responses::auth_status),
    absent(
        "check datascale",
        "[options]",
        "Check the memory usage of holding data for different workloads on a given server endpoint.",
        &[
            flag("auto-compact", Bool, "false", "Compact storage with last revision after test is finished."),
            flag("auto-defrag", Bool, "false", "Defragment storage after test is finished."),
            flag(
                "load",
                Text,
                "s",
                "The datascale check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge)",
            ),
            flag("prefix", Text, "/etcdctl-check-datascale/", "The prefix for writing the datascale check's keys."),
        ],
    ),
    command(
        "check perf",
        Changes,
        "[options]",
        "Check the performance of the etcd cluster",
        &[
            flag("auto-compact", Bool, "false", "Compact storage with last revision after test is finished."),
            flag("auto-defrag", Bool, "false", "Defragment storage after test is finished."),
            flag(
                "load",
                Text,
                "s",
                "The performance check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge). Different workload models use different configurations in terms of number of clients and expected throughput.",
            ),
            flag("prefix", Text, "/etcdctl-check-perf/", "The prefix for writing the performance check's keys."),
        ],
        check::perf,
    ),
    command(
        "compaction",
        Changes,
        "[options] <revision>",
        "Compacts the event history in etcd",
        &[flag("physical", Bool, "false", "'true' to wait for compaction to physically remove all old revisions")],
        maintenance::compaction,
    ),
    absent("completion", "[bash|zsh|fish|powershell]", "Generate completion script", &[]),
    command(
        "defrag",
        Changes,
        "",
        "Defragments the storage of the etcd members with given endpoints",
        CLUSTER,
        maintenance::defrag,
    ),
    command(
        "del",
        Changes,
        "[options] <key> [range_end]",
        "Removes the specified key or range of keys [key, range_end)",
        kv::DEL_FLAGS,
        kv::del,
    ),
    absent("downgrade cancel", "", "Cancel the ongoing downgrade action to cluster", &[]),
    absent("downgrade enable", "<TARGET_VERSION>", "Start a downgrade action to cluster", &[]),
    command(
        "downgrade validate",
        Reads,
        "<TARGET_VERSION>",
        "Validate downgrade capability before starting downgrade",
        &[],
        fixed_responses::downgrade_validate,
    ),
    command(
        "elect",
        Changes,
        "<election-name> [proposal]",
        "Observes and participates in leader election",
        &[Flag { name: "listen", short: "l", takes: Bool, default: "false", usage: "observation mode" }],
        lock::elect,
    )
    .endless(),
    command(
        "endpoint hashkv",
        Reads,
        "",
        "Prints the KV history hash for each endpoint in --endpoints",
        &[flag("rev", Int(64), "0", "maximum revision to hash (default: latest revision)")],
        endpoint::hashkv,
    ),
    command(
        "endpoint health",
        Reads,
        "",
        "Checks the healthiness of endpoints specified in `--endpoints` flag",
        &[],
        endpoint::health,
    ),
    command(
        "endpoint status",
        Reads,
        "",
        "Prints out the status of endpoints specified in `--endpoints` flag",
        &[],
        endpoint::status,
    ),
    command("get", Reads, "[options] <key> [range_end]", "Gets the key or a range of keys", kv::GET_FLAGS, kv::get),
    absent("help", "[command]", "Help about any command", &[]),
    command("lease grant", Changes, "<ttl>", "Creates leases", &[], lease::grant),
    command(
        "lease keep-alive",
        Changes,
        "[options] <leaseID>",
        "Keeps leases alive (renew)",
        &[flag(
            "once",
            Bool,
            "false",
            "Resets the keep-alive time to its original value and cobrautl.Exits immediately",
        )],
        lease::keep_alive,
    )
    .endless(),
    command("lease list", Reads, "", "List all active leases", &[], lease::list),
    command("lease revoke", Changes, "<leaseID>", "Revokes leases", &[], lease::revoke),
    command(
        "lease timetolive",
        Reads,
        "<leaseID> [options]",
        "Get lease information",
        &[flag("keys", Bool, "false", "Get keys attached to this lease")],
        lease::time_to_live,
    ),
    command(
        "lock",
        Changes,
        "<lockname> [exec-command arg1 arg2 ...]",
        "Acquires a named lock",
        &[flag("ttl", Int(64), "10", "timeout for session")],
        lock::lock,
    )
    .endless(),
    absent(
        "make-mirror",
        "[options] <destination>",
        "Makes a mirror at the destination etcd cluster",
        &[
            flag("dest-cacert", Text, "", "Verify certificates of TLS enabled secure servers using this CA bundle"),
            flag(
                "dest-cert",
                Text,
                "",
                "Identify secure client using this TLS certificate file for the destination cluster",
            ),
            flag("dest-insecure-transport", Bool, "true", "Disable transport security for client connections"),
            flag("dest-key", Text, "", "Identify secure client using this TLS key file"),
            flag(
                "dest-password",
                Text,
                "",
                "Destination password for authentication (if this option is used, --user option shouldn't include password)",
            ),
            flag(
                "dest-prefix",
                Text,
                "",
                "destination prefix to mirror a prefix to a different prefix in the destination cluster",
            ),
            flag(
                "dest-user",
                Text,
                "",
                "Destination username[:password] for authentication (prompt if password is not supplied)",
            ),
            flag(
                "max-txn-ops",
                Uint(64),
                "128",
                "Maximum number of operations permitted in a transaction during syncing updates.",
            ),
            flag("no-dest-prefix", Bool, "false", "mirror key-values to the root of the destination cluster"),
            flag("prefix", Text, "", "Key-value prefix to mirror"),
            flag("rev", Int(64), "0", "Specify the kv revision to start to mirror"),
        ],
    ),
    command(
        "member add",
        Changes,
        "<memberName> [options]",
        "Adds a member into the cluster",
        &[
            flag("learner", Bool, "false", "indicates if the new member is raft learner"),
            peer_urls("comma separated peer URLs for the new member."),
        ],
        member::add,
    ),
    command(
        "member list",
        Reads,
        "",
        "Lists all members in the cluster",
        &[flag("consistency", Text, "l", "Linearizable(l) or Serializable(s)")],
        member::list,
    ),
    command(
        "member promote",
        Changes,
        "<memberID>",
        "Promotes a non-voting member in the cluster",
        &[],
        member::promote,
    ),
    command("member remove", Changes, "<memberID>", "Removes a member from the cluster", &[], member::remove),
    command(
        "member update",
        Changes,
        "<memberID> [options]",
        "Updates a member in the cluster",
        &[peer_urls("comma separated peer URLs for the updated member.")],
        member::update,
    ),
    command(
        "move-leader",
        Changes,
        "<transferee-member-id>",
        "Transfers leadership to another etcd cluster member.",
        &[],
        maintenance::move_leader,
    ),
    command(
        "put",
        Changes,
        "[options] <key> <value> (<value> can also be given from stdin)",
        "Puts the given key into the store",
        kv::PUT_FLAGS,
        kv::put,
    ),
    absent("role add", "<role name>", "Adds a new role", &[]),
    absent("role delete", "<role name>", "Deletes a role", &[]),
    absent("role get", "<role name>", "Gets detailed information of a role", &[]),
    absent(
        "role grant-permission",
        "[options] <role name> <permission type> <key> [endkey]",
        "Grants a key to a role",
        &[
            flag(
                "from-key",
                Bool,
                "false",
                "grant a permission of keys that are greater than or equal to the given key using byte compare",
            ),
            flag("prefix", Bool, "false", "grant a prefix permission"),
        ],
    ),
    command("role list", Reads, "", "Lists all roles", &[], fixed_responses::empty_list),
    absent(
        "role revoke-permission",
        "<role name> <key> [endkey]",
        "Revokes a key from a role",
        &[
            flag(
                "from-key",
                Bool,
                "false",
                "revoke a permission of keys that are greater than or equal to the given key using byte compare",
            ),
            flag("prefix", Bool, "false", "revoke a prefix permission"),
        ],
    ),
    command(
        "snapshot save",
        Reads,
        "<filename>",
        "Stores an etcd node backend snapshot to a given file",
        &[],
        maintenance::snapshot_save,
    ),
    command("txn", Changes, "[options]", "Txn processes all the requests in one transaction", txn::FLAGS, txn::txn),
    absent(
        "user add",
        "<user name or user:password> [options]",
        "Adds a new user",
        &[
            flag("interactive", Bool, "true", "Read password from stdin instead of interactive terminal"),
            flag("new-user-password", Text, "", "Supply password from the command line flag"),
            flag("no-password", Bool, "false", "Create a user without password (CN based auth only)"),
        ],
    ),
    absent("user delete", "<user name>", "Deletes a user", &[]),
    absent(
        "user get",
        "<user name> [options]",
        "Gets detailed information of a user",
        &[flag("detail", Bool, "false", "Show permissions of roles granted to the user")],
    ),
    absent("user grant-role", "<user name> <role name>", "Grants a role to a user", &[]),
    command("user list", Reads, "", "Lists all users", &[], fixed_responses::empty_list),
    absent(
        "user passwd",
        "<user name> [options]",
        "Changes password of user",
        &[flag("interactive", Bool, "true", "If true, read password from stdin instead of interactive terminal")],
    ),
    absent("user revoke-role", "<user name> <role name>", "Revokes a role from a user", &[]),
    command("version", Local, "", "Prints the version of etcdctl", &[], version),
    command(
        "watch",
        Reads,
        "[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
        "Watches events stream on keys or prefixes",
        watch::FLAGS,
        watch::watch,
    )
    .endless(),
];

/// etcdctl's global flags.
const GLOBALS: &[Flag] = &[
    flag("cacert", Text, "", "verify certificates of TLS-enabled secure servers using this CA bundle"),
    flag("cert", Text, "", "identify secure client using this TLS certificate file"),
    flag("command-timeout", Duration, "5s", "timeout for short running command (excluding dial timeout)"),
    flag("debug", Bool, "false", "enable client-side debug logging"),
    flag("dial-timeout", Duration, "2s", "dial timeout for client connections"),
    Flag {
        name: "discovery-srv",
        short: "d",
        takes: Text,
        default: "",
        usage: "domain name to query for SRV records describing cluster endpoints",
    },
    flag("discovery-srv-name", Text, "", "service name to query when using DNS discovery"),
    flag("endpoints", List, "[127.0.0.1:2379]", "gRPC endpoints"),
    flag("hex", Bool, "false", "print byte strings as hex encoded strings"),
    flag("insecure-discovery", Bool, "true", "accept insecure SRV records describing cluster endpoints"),
    flag(
        "insecure-skip-tls-verify",
        Bool,
        "false",
        "skip server certificate verification (CAUTION: this option should be enabled only for testing purposes)",
    ),
    flag("insecure-transport", Bool, "true", "disable transport security for client connections"),
    flag("keepalive-time", Duration, "2s", "keepalive time for client connections"),
    flag("keepalive-timeout", Duration, "6s", "keepalive timeout for client connections"),
    flag("key", Text, "", "identify secure client using this TLS key file"),
    flag(
        "max-recv-bytes",
        Int(64),
        "0",
        "client-side response receive limit in bytes (if 0, it defaults to \"math.MaxInt32\")",
    ),
    flag(
        "max-request-bytes",
        Uint(64),
        "0",
        "client-side request send limit in bytes (if 0, it defaults to 2.0 MiB (2 * 1024 * 1024).)",
    ),
    flag(
        "password",
        Text,
        "",
        "password for authentication (if this option is used, --user option shouldn't include password)",
    ),
    flag("user", Text, "", "username[:password] for authentication (prompt if password is not supplied)"),
    WRITE_OUT,
];

const WRITE_OUT: Flag = Flag {
    name: "write-out",
    short: "w",
    takes: Text,
    default: "simple",
    usage: "set the output format (fields, json, protobuf, simple, table)",
};

/// etcdutl's groups.
const UTIL_GROUPS: &[Group] =
    &[Group { name: "snapshot", arguments: "<subcommand>", short: "Manages etcd node snapshots", flags: &[] }];

/// etcdutl's commands.
const UTIL_COMMANDS: &[Command] = &[
    absent("completion", "[bash|zsh|fish|powershell]", "Generate completion script", &[]),
    command(
        "defrag",
        Changes,
        "",
        "Defragments the storage of the etcd",
        &[flag("data-dir", Text, "", "Required. Defragments a data directory not in use by etcd.")],
        util_commands::defrag,
    ),
    command(
        "hashkv",
        Local,
        "<filename>",
        "Prints the KV history hash of a given file",
        &[flag("rev", Int(64), "0", "maximum revision to hash (default: latest revision)")],
        util_commands::hashkv,
    ),
    absent("help", "[command]", "Help about any command", &[]),
    absent(
        "migrate",
        "",
        "Migrates schema of etcd data dir files to make them compatible with different etcd version",
        &[
            flag("data-dir", Text, "", "Path to the etcd data dir"),
            flag(
                "force",
                Bool,
                "false",
                "Ignore migration failure and forcefully override storage version. Not recommended.",
            ),
            flag(
                "target-version",
                Text,
                "",
                "Target etcd version to migrate contents of data dir. Minimal value 3.5. Format \"X.Y\" for example 3.6.",
            ),
        ],
    ),
    command(
        "snapshot restore",
        Changes,
        "<filename> --data-dir {output dir} [options]",
        "Restores an etcd member snapshot to an etcd directory",
        util_commands::RESTORE_FLAGS,
        util_commands::snapshot_restore,
    ),
    command(
        "snapshot status",
        Local,
        "<filename>",
        "Gets backend snapshot status of a given file",
        &[],
        util_commands::snapshot_status,
    ),
    command("version", Local, "", "Prints the version of etcdutl", &[], version),
];

const UTIL_GLOBALS: &[Flag] = &[WRITE_OUT];

impl Tool {
    pub(crate) fn commands(self) -> &'static [Command] {
        match self {
            Tool::Etcdctl => COMMANDS,
            Tool::Etcdutl => UTIL_COMMANDS,
        }
    }

    pub(crate) fn groups(self) -> &'static [Group] {
        match self {
            Tool::Etcdctl => GROUPS,
            Tool::Etcdutl => UTIL_GROUPS,
        }
    }

    pub(crate) fn globals(self) -> &'static [Flag] {
        match self {
            Tool::Etcdctl => GLOBALS,
            Tool::Etcdutl => UTIL_GLOBALS,
        }
    }
}

/// The group a command belongs to.
pub(crate) fn group_of(tool: Tool, command: &str) -> Option<&'static Group> {
    let (first, _) = command.split_once(' ')?;
    tool.groups().iter().find(|group| group.name == first)
}
