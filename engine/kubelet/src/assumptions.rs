//! Reports what the kubelet assumes about a container: that its image exists, how its program ends, that its probes and
//! hooks succeed, and that it stays within its memory.
//!
//! What a user has described is no assumption: by annotations, by the size of an image, or by a saved cluster in which
//! the program has run.

use container::images::{Images, PullOutcome, Start};
use k8s_openapi::api::core::v1 as api;
use kernel::Duration;
use objects::pod_terms::with_tag;
use objects::quantity::Quantity;
use objects::{Kind, Node};
use protocol::assumption::{AssumptionKind, AssumptionReport, object_name};
use protocol::kubelet::ProbeKind;

use super::health::{HEALTH, describes_answers};
use super::inside::own_commands::Own;
use super::inside::sockets::Port;
use super::memory::MEMORY;
use super::program::{self, Program};
use super::state::{Ending, PodWorker};
use super::{Context, image_names, images, probes};

/// Beginning of the annotations that describe a program.
const ANNOTATIONS: &str = "wavetank.dev/";
/// A program that ends within this time has not begun to serve.
const AT_ONCE: Duration = Duration::from_secs(5);

impl PodWorker {
    /// An assumption for the n-th container.
    pub(super) fn assumption(&self, n: usize, assumption_kind: AssumptionKind) -> AssumptionReport {
        let report = assumption_kind.about(object_name(Kind::Pod, &self.object.key()));
        AssumptionReport { image: self.locate(n).1.image.to_string(), ..report }
    }

    /// How the pull of the n-th container's image ends without faults. A guess that it does not work is reported.
    pub(super) fn pull_outcome(&self, n: usize, ctx: &mut Context<'_, '_>) -> PullOutcome {
        let image = &*self.locate(n).1.image;
        if let Some(outcome) = image_names::stated(image, ctx.setup) {
            return outcome;
        }

        let outcome = image_names::guessed(image, self.spec_of(n), ctx.setup);
        let assumed = match outcome {
            PullOutcome::Works => return outcome,
            PullOutcome::Fails => "not to exist",
            PullOutcome::Hangs => "to take a day to pull",
        };
        self.assumption(n, AssumptionKind::ImageName).subject(image).detail(assumed).report(ctx.out);
        outcome
    }

    /// The n-th container has started, and its end is planned.
    pub(super) fn report_start(&self, n: usize, ctx: &mut Context<'_, '_>) {
        self.report_read_only_root(n, ctx);
        self.report_image_architecture(n, ctx);
        let Some(spec) = self.undescribed_spec(n, ctx) else { return };
        self.report_memory(n, spec, ctx);
        let is_mounted = |volume: &&api::Volume| spec.volume_mounts.iter().flatten().any(|it| it.name == volume.name);
        let of_images = self.pod().spec.api.volumes.iter().flatten().filter(|it| it.image.is_some()).filter(is_mounted);
        for image in of_images.filter_map(|volume| volume.image.as_ref()?.reference.as_deref()) {
            if ctx.setup.kubelet.images.outline(image).is_none() {
                self.assumption(n, AssumptionKind::UnknownImage)
                    .subject(image)
                    .detail(", without files")
                    .report(ctx.out);
            }
        }
        self.report_predicted_probes(n, spec, ctx);
        if self.is_made_up(n, ctx) {
            return;
        }
        let image = &*self.locate(n).1.image;
        match ctx.setup.kubelet.images.may_have_tag(image) {
            // It exists, but only its server is described.
            None if self.described(n).is_some() => {
                let assumed = Own::ALL.into_iter().filter(|own| !self.executes(n, *own));
                for command in assumed.filter_map(|own| own.command(spec)).filter(|it| !program::is_certain(it)) {
                    self.assumption(n, AssumptionKind::GuessedCheck).subject(command.join(" ")).report(ctx.out);
                }
                return;
            }
            None => {
                self.assumption(n, AssumptionKind::UnknownImage).subject(image).report(ctx.out);
                // Only the checks of a script that is run could be expected to run, too.
                if !program::has_known_commands(&program::words(spec)) {
                    return;
                }
            }
            Some(false) => self.assumption(n, AssumptionKind::UnknownTag).subject(image).report(ctx.out),
            Some(true) => {}
        }
        self.report_checks(n, spec, ctx);
    }

    /// Reports if something suggests that the image of the n-th container is not built for its node.
    fn report_image_architecture(&self, n: usize, ctx: &mut Context<'_, '_>) {
        let labels = &ctx.setup.nodes[ctx.index as usize].labels;
        let label = labels.iter().find(|(key, _)| &**key == Node::ARCHITECTURE_LABEL);
        let architecture = label.map_or(Node::X86, |(_, architecture)| &**architecture);
        let image = &*self.locate(n).1.image;

        let is_named_otherwise =
            (image.contains(Node::X86) || image.contains("arm64")) && !image.contains(architecture);
        // Official images are built for all usual architectures, and the nodes of a derived cluster are made up.
        let is_official = || ctx.setup.kubelet.images.outline(image).is_some() && images::is_from_its_makers(image);
        let has_moved = ctx.precedents.ran_only_elsewhere(self.pod(), architecture)
            && !ctx.setup.kubelet.programs_work
            && !is_official();
        if is_named_otherwise || has_moved {
            let report = self.assumption(n, AssumptionKind::ImageArchitecture);
            report.subject(image).detail(architecture).report(ctx.out);
        }
    }

    /// The end of the n-th container's program is predicted, not simulated. `code`: its exit code, if it ends.
    pub(super) fn report_prediction(
        &mut self,
        n: usize,
        program: Program,
        code: Option<i32>,
        ctx: &mut Context<'_, '_>,
    ) {
        let Some(spec) = self.undescribed_spec(n, ctx) else { return };
        let image = &*self.locate(n).1.image;
        let images = &ctx.setup.kubelet.images;
        let assumed = program == Program::Unknown || program::is_assumed(spec, images);
        if !(assumed || self.locate(n).1.program.is_assumed) || program::is_described(self.meta_of(n), &spec.name) {
            return;
        }
        let words = program::words(spec);
        let assumption = code.map_or("run until it is stopped".to_owned(), |code| format!("end with exit code {code}"));
        // A server does not end, unless its options say when.
        let is_told = code.is_none() || program::hog(spec).is_some_and(|hog| hog.lasts.is_some());
        let report = match (images.outline(image), words.first()) {
            _ if code.is_none() && self.described(n).is_some() => return,
            // The image of a script that has run is reported already, without its end.
            (None, _) if !self.is_made_up(n, ctx) && !self.locate(n).1.program.is_assumed => self
                .assumption(n, AssumptionKind::UnknownImage)
                .subject(image)
                .detail(format!(", and its program to {assumption}")),
            (None, None) => return,
            (Some(_), Some(first)) if is_told && images.has_server(image, first) => return,
            (Some(_), None) => self.assumption(n, AssumptionKind::GuessedProgram).subject(image).detail(assumption),
            (_, Some(_)) => {
                self.assumption(n, AssumptionKind::GuessedProgram).subject(words.join(" ")).detail(assumption)
            }
        };
        report.report(ctx.out);
        self.container_mut(n).program.is_guessed = true;
    }

    /// The program of the n-th container ends when it is run to be looked at, but was not expected to.
    pub(super) fn report_discarded(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let code = self.locate(n).1.program.ending.map(|ending| ending.code);
        self.report_prediction(n, Program::Unknown, code, ctx);
    }

    /// A simulated program of the n-th container calls one that is not. That waits if it is the container's own.
    pub(super) fn report_call(&mut self, n: usize, argv: &[String], waits: bool, ctx: &mut Context<'_, '_>) {
        if waits && self.undescribed_spec(n, ctx).is_none() {
            return;
        }
        let report = match waits {
            true => self
                .assumption(n, AssumptionKind::GuessedProgram)
                .subject(argv.join(" "))
                .detail("run until it is stopped"),
            false => {
                self.assumption(n, AssumptionKind::MissingProgram).subject(argv.first().cloned().unwrap_or_default())
            }
        };
        report.report(ctx.out);
        self.container_mut(n).program.is_guessed |= waits;
    }

    /// The n-th container has missed a program or a device file. Reports it if the container has a device.
    pub(super) fn report_driver_file(&self, n: usize, name: &str, ctx: &mut Context<'_, '_>) {
        let Some(resources) = self.spec_of(n).and_then(|spec| spec.resources.as_ref()) else { return };
        let has_claim = resources.claims.as_ref().is_some_and(|claims| !claims.is_empty());
        // Only extended resources have a domain. Charts set them to 0 to ask for none.
        let mut extended = resources.limits.iter().flatten().filter(|(resource, _)| resource.contains('/'));
        if has_claim || extended.any(|(_, amount)| amount.0 != "0") {
            self.assumption(n, AssumptionKind::DriverFile).subject(name).report(ctx.out);
        }
    }

    /// The spec of the n-th container, unless programs are switched off or trusted, or a saved cluster shows it.
    fn undescribed_spec(&self, n: usize, ctx: &Context<'_, '_>) -> Option<&api::Container> {
        let kubelet = &ctx.setup.kubelet;
        // Another tag may not exist.
        let is_new = |spec: &&api::Container| {
            program::images::observed_as(spec.image.as_deref().unwrap_or_default(), spec, &kubelet.images).is_none()
        };
        self.spec_of(n).filter(|spec| kubelet.image_programs && !self.is_trusted(n, ctx.setup) && is_new(spec))
    }

    /// Whether the user has described the n-th container or its image, and so knows that the image stands for another.
    fn is_made_up(&self, n: usize, ctx: &Context<'_, '_>) -> bool {
        let sizes = &ctx.setup.image_sizes;
        let sized = || {
            let image = with_tag(&self.locate(n).1.image);
            sizes.contains_key(&*image) || sizes.contains_key(images::repository(&image))
        };
        self.is_annotated(n) || !sizes.is_empty() && sized()
    }

    pub(super) fn is_annotated(&self, n: usize) -> bool {
        self.meta_of(n).annotations.iter().any(|(key, _)| key.starts_with(ANNOTATIONS))
    }

    /// The n-th container has ended. Reports it if that is only because its image is called like a known one.
    pub(super) fn report_namesake(&self, n: usize, ending: Ending, ctx: &mut Context<'_, '_>) {
        let container = self.locate(n).1;
        if ending.oom || container.program.stop.is_some() || ending.at > container.program.begun + AT_ONCE {
            return;
        }
        let Some(spec) = self.undescribed_spec(n, ctx).filter(|_| !self.is_made_up(n, ctx)) else { return };

        let image = &*container.image;
        let table = &ctx.setup.kubelet.images;
        let is_namesake = !images::is_from_its_makers(image)
            && spec.stdin != Some(true)
            && program::words(spec).is_empty()
            && table.outline(image).is_some_and(|outline| outline.start != Start::Serves || outline.needs.is_some())
            && table.outline_of_own(image).is_none()
            && table
                .find(image)
                .is_some_and(|entry| !entry.names.iter().any(|it| it.contains('/') && image.contains(it)));
        if is_namesake {
            let assumed = "to end at once, as the known image of that name does";
            self.assumption(n, AssumptionKind::ImageName).subject(image).detail(assumed).report(ctx.out);
        }
    }

    /// Reports HTTP, TCP and gRPC probes that succeed although neither a program nor an annotation says so.
    fn report_predicted_probes(&self, n: usize, spec: &api::Container, ctx: &mut Context<'_, '_>) {
        let meta = self.meta_of(n);
        for which in ProbeKind::ALL {
            let Some(port) = which.of(spec).and_then(|probe| probes::port_of(probe, spec)) else { continue };
            let has = |key| program::annotation_of(meta, key, &spec.name).is_some();
            if has(HEALTH) || has(which.annotation()) || self.asks(n, which) || self.repeats(n, ctx) {
                continue;
            }

            let is_known = || ctx.setup.kubelet.images.outline(&self.locate(n).1.image).is_some();
            let report = if describes_answers(meta, &spec.name) && is_known() {
                let check = format!("{} probe at port {port}", which.name());
                Some(self.assumption(n, AssumptionKind::GuessedCheck).subject(check))
            } else if program::is_answered(spec, meta, &ctx.setup.kubelet.images) {
                None
            } else {
                self.port_assumption(n, Port::tcp(port))
            };
            if let Some(report) = report.filter(|_| self.may_fail(n, which, ctx)) {
                report.report(ctx.out);
            }
        }
    }

    /// Reports probes and hooks that no simulated program answers.
    fn report_checks(&self, n: usize, spec: &api::Container, ctx: &mut Context<'_, '_>) {
        let mut report =
            |check: String| self.assumption(n, AssumptionKind::GuessedCheck).subject(check).report(ctx.out);
        let images = &ctx.setup.kubelet.images;
        let of = (&self.pod().spec.api, spec);
        let is_partly_known = program::is_partly_known(spec, images);
        for command in Own::ALL.into_iter().filter_map(|own| own.command(spec)) {
            if !program::has_known_commands(command)
                || program::needs_unknown_file(command, of, images)
                || is_partly_known && !program::is_certain(command)
            {
                report(command.join(" "));
            }
        }
        let image = &self.locate(n).1.image;
        for get in ProbeKind::ALL.into_iter().filter_map(|which| which.of(spec)?.http_get.as_ref()) {
            if ctx.setup.kubelet.images.outline(image).is_some_and(|outline| outline.sketched) {
                report(format!("GET {}", get.path.as_deref().unwrap_or("/")));
            }
        }
    }

    /// Reports a program that is not run, and would take all the memory that it can get, or more.
    fn report_memory(&self, n: usize, spec: &api::Container, ctx: &mut Context<'_, '_>) {
        let mut words =
            spec.command.iter().chain(&spec.args).flatten().flat_map(|word| word.split([' ', '=', '\n'])).peekable();
        let Some(first) = words.peek().copied().filter(|_| !self.locate(n).1.program.awaited) else { return };
        let limit = objects::effective::limit(&self.pod().spec.api, spec, "memory").map(Quantity::canonical);
        let limit = limit.as_deref();
        if self.locate(n).1.program.takes > 0 {
            return;
        }
        let node = ctx.setup.nodes.get(ctx.index as usize).map(|node| (&*node.memory, "its node has"));
        let Some((maximum, whose)) = limit.map(|limit| (limit, "its limit is")).or(node) else { return };
        let largest = words.filter_map(|word| Some((size(word)?, word))).max();
        let too_large = largest.filter(|(bytes, _)| Quantity::parse(maximum).is_ok_and(|it| it.value() <= *bytes));
        let program = if first.starts_with('-') { &self.locate(n).1.image } else { first };
        let named = too_large.map(|(_, word)| word).or_else(|| limit.map(|_| program).filter(|it| Images::is_hog(it)));
        if let Some(named) = named.filter(|_| program::annotation_of(self.meta_of(n), MEMORY, &spec.name).is_none()) {
            self.assumption(n, AssumptionKind::ProgramMemory)
                .subject(format!("{named}, and {whose} {maximum}"))
                .report(ctx.out);
        }
    }
}

/// A size as programs take it: `300M`, `150Mi`, `2gb`, `-Xmx512m`. [bytes]
fn size(word: &str) -> Option<i64> {
    let heap = word.strip_prefix("-Xmx").or_else(|| word.strip_prefix("-Xms"));
    let text = heap.unwrap_or(word);
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    let shift = match unit {
        // Elsewhere it means minutes.
        "m" if heap.is_some() => 20,
        "M" | "Mi" | "MB" | "MiB" | "mb" => 20,
        "G" | "g" | "Gi" | "GB" | "GiB" | "gb" => 30,
        _ => return None,
    };
    Some(number.parse::<i64>().ok()?.saturating_mul(1 << shift))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_distinguished_from_times_and_names() {
        assert_eq!(["300M", "-Xmx512m", "2gb"].map(size), [Some(300 << 20), Some(512 << 20), Some(2 << 30)]);
        assert_eq!(["30m", "300", "M", "5Gx", ""].map(size), [None; 5]);
    }
}
