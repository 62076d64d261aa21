//! Volumes that grow, have many files, or whose server does not answer.

use diagnostics::Diagnostic;
use wavetank_engine::faults::Fault;
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::volume_faults::{VolumeEffect, VolumeFault, VolumeSet};

use super::{PodSelector, Pods, Session};
use crate::kinds::kind_of;
use crate::spec::volumes::GrowthSpec;
use crate::target::Target;

impl Session {
    /// The claim that a target names; `None` if it names something else.
    fn find_claim(&self, target: &str) -> Result<Option<Key>, Diagnostic> {
        let Ok(parsed) = Target::parse(target) else { return Ok(None) };
        let Some((kind, name)) = parsed.kind_and_name() else { return Ok(None) };
        if !kind_of(kind, &[]).is_ok_and(|kind| kind == Kind::PersistentVolumeClaim) {
            return Ok(None);
        }
        let which = PodSelector::Of(Kind::PersistentVolumeClaim, name.to_owned());
        self.check_named(&Pods::Words { namespace: parsed.namespace().to_owned(), which })
            .map_err(|error| error.diagnostic())?;
        Ok(Some(Key::new(parsed.namespace(), name)))
    }

    /// The volume of this name in the pods of a target.
    fn find_pod_volumes(&self, target: &str, volume: Option<&str>) -> Result<VolumeSet, Diagnostic> {
        let pods = self.choose_pods(target).map_err(|error| error.diagnostic())?;
        let present = self.world.list_pods_of(&pods);
        let volumes = present.iter().filter_map(|pod| pod.as_pod()?.spec.api.volumes.as_ref()).flatten();
        let mut names = Vec::from_iter(volumes.filter(|it| it.projected.is_none()).map(|it| it.name.as_str()));
        names.sort_unstable();
        names.dedup();

        let problem = match volume {
            Some(volume) if present.is_empty() || names.contains(&volume) => {
                return Ok(VolumeSet::OfPods(pods, volume.into()));
            }
            Some(volume) => format!("the pods of {target} have no volume `{volume}`"),
            None => format!("`{target}` is no claim, so the option `volume` has to name a volume of its pods"),
        };
        let hint =
            if names.is_empty() { "they have none".to_owned() } else { format!("they have {}", names.join(", ")) };
        Err(Diagnostic::new(problem).with_plain_hint(hint))
    }

    fn begin_volume_fault(&mut self, label: &str, fault: VolumeFault) {
        let is_replaced = |part: &Fault| {
            matches!(part, Fault::Volume(old) if old.volumes == fault.volumes
                && (old.effect == VolumeEffect::Unreachable) == (fault.effect == VolumeEffect::Unreachable))
        };
        self.replace(is_replaced);
        let name = fault.name.clone();
        self.begin_fault_of(&[&name], label, vec![Fault::Volume(fault.into())]);
    }

    pub fn grow_volume(&mut self, target: &str, spec: &GrowthSpec) -> Result<String, Diagnostic> {
        let (volumes, name) = match (self.find_claim(target)?, spec.volume.as_deref()) {
            (Some(_), Some(_)) => return Err(format!("`{target}` has only one volume, so leave out `volume`").into()),
            (Some(claim), None) => (VolumeSet::Claim(claim), target.to_owned()),
            (None, volume) => {
                (self.find_pod_volumes(target, volume)?, format!("{} of {target}", volume.unwrap_or_default()))
            }
        };
        let label = format!("volume {name} grows by {}", spec.rate);
        self.begin_volume_fault(&label, VolumeFault { volumes, name, effect: VolumeEffect::Grows(spec.writing) });
        Ok(label)
    }

    /// `what` is a claim, an NFS server or a CSI driver.
    pub fn break_volume_server(&mut self, what: &str) -> Result<String, Diagnostic> {
        let (volumes, label) = match self.find_claim(what)? {
            Some(claim) => (VolumeSet::Claim(claim), format!("volume {what} unreachable")),
            None if what.is_empty() || what.contains(['/', ' ']) => {
                let problem = Diagnostic::new(format!("`{what}` is neither a claim nor a server"));
                return Err(
                    problem.with_plain_hint("write \"pvc/data\", the `server` of an NFS volume, or a CSI driver")
                );
            }
            None => (VolumeSet::Server(what.into()), format!("volume server {what} unreachable")),
        };
        let fault = VolumeFault { volumes, name: what.to_owned(), effect: VolumeEffect::Unreachable };
        self.begin_volume_fault(&label, fault);
        Ok(format!("{label}: mounts hang"))
    }

    pub fn set_volume_files(&mut self, target: &str, files: u64, each: Option<Duration>) -> Result<String, Diagnostic> {
        let not_a_claim = || Diagnostic::new(format!("`{target}` is no claim")).with_plain_hint("write \"pvc/data\"");
        let claim = self.find_claim(target)?.ok_or_else(not_a_claim)?;
        self.world.set_volume_files(claim, files, each);
        Ok(format!("{target} has {} files", go::humanize::with_commas(files)))
    }
}
