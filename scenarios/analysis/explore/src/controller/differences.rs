//! How the end of a run differs from the usual one.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use private_text::Mask;

use super::objects::{Group, Objects};

/// A longer value is cut in messages. [characters]
const MAX_VALUE: usize = 100;
/// Shorter values may be equal by chance. [bytes]
const MIN_RANDOM: usize = 6;
/// Limit on the random values that are searched for in each other.
const MAX_RANDOM_FIELDS: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Difference {
    Count {
        object: String,
        usual: usize,
        found: usize,
    },
    /// The object looks right, but the first one with its data is gone.
    Recreated {
        object: String,
        usual: usize,
        found: usize,
    },
    /// A step usually replaces this many objects with new ones.
    NotReplaced {
        object: String,
        step: usize,
        usual: usize,
        found: usize,
    },
    /// A step usually gives the field a new value, such as a password or a time.
    NotRenewed {
        object: String,
        path: String,
        step: usize,
    },
    Field {
        object: String,
        path: String,
        usual: Option<String>,
        found: Option<String>,
    },
    /// A field has another value in each run, which another field usually contains.
    Unequal {
        object: String,
        path: String,
        other: String,
    },
    /// A difference before the step with this number, which is gone in the end.
    Before(usize, Box<Difference>),
    Expectation {
        place: String,
        message: String,
    },
    Step {
        number: usize,
        line: String,
        error: String,
    },
    Script {
        place: String,
        message: String,
    },
}

/// A difference without its values and its moment: the subject, what is wrong with it, and the field if there is one.
pub(super) type Harm<'a> = (&'a str, &'static str, &'a str);

/// An object and the path of one of its fields.
type Field = (String, String);

/// What all runs without a fault agree on.
pub(super) struct Usual {
    objects: Objects,
    /// The objects that only some of the runs have. They are not compared.
    pub unstable: BTreeSet<ObjectId>,
    /// The fields that vary, each with whether all runs have it.
    pub varying: BTreeMap<Field, bool>,
    /// Those among them whose value is part of another one in each run, as a password is of a connection string.
    pairs: Vec<(Field, Field)>,
}

fn read<'a>(objects: &'a Objects, (object, path): &Field) -> Option<&'a Vec<String>> {
    objects.get(object)?.fields.get(path)
}

/// `None` if a field is missing.
fn is_part(objects: &Objects, (part, whole): &(Field, Field)) -> Option<bool> {
    let parts = read(objects, part)?;
    let wholes = read(objects, whole)?;
    Some(parts.iter().all(|part| wholes.iter().any(|whole| whole.contains(part))))
}

impl Usual {
    pub fn learn(runs: &[Objects]) -> Usual {
        let mut unstable = BTreeSet::new();
        let mut objects = runs[0].clone();
        let mut fields = BTreeSet::new();
        for (id, group) in runs.iter().flatten() {
            if runs.iter().any(|run| run.get(id).is_none_or(|other| other.count != group.count)) {
                unstable.insert(id.clone());
                continue;
            }
            objects.entry(id.clone()).and_modify(|usual| usual.creations = usual.creations.max(group.creations));
            fields.extend(group.fields.keys().map(|path| (id.clone(), path.clone())));
        }

        let mut varying = BTreeMap::new();
        let mut random = Vec::new();
        for field in fields {
            let values: Vec<_> = runs.iter().map(|run| read(run, &field)).collect();
            let distinct = BTreeSet::from_iter(&values).len();
            if distinct > 1 {
                varying.insert(field.clone(), values.iter().all(Option::is_some));
            }
            let is_long = values.iter().all(|value| value.is_some_and(|it| it.concat().len() >= MIN_RANDOM));
            if distinct == runs.len() && is_long {
                random.push(field);
            }
        }
        random.truncate(MAX_RANDOM_FIELDS);
        let all = random.iter().flat_map(|part| random.iter().map(move |whole| (part.clone(), whole.clone())));
        let pairs =
            all.filter(|pair| pair.0 != pair.1 && runs.iter().all(|run| is_part(run, pair) == Some(true))).collect();
        Usual { objects, unstable, varying, pairs }
    }

    pub fn count_objects(&self) -> usize {
        self.objects.values().map(|group| group.count).sum()
    }

    pub fn compare(&self, found: &Objects) -> Vec<Difference> {
        let none = Group::default();
        let mut differences = Vec::new();
        for object in self.objects.keys().chain(found.keys()).collect::<BTreeSet<_>>() {
            if self.unstable.contains(object) {
                continue;
            }
            let [usual, found] = [&self.objects, found].map(|objects| objects.get(object).unwrap_or(&none));
            if usual.count != found.count {
                differences.push(Difference::Count { object: object.clone(), usual: usual.count, found: found.count });
                continue;
            }
            // Fewer are fine: a controller that was down need not create what it would have deleted again.
            if found.creations > usual.creations {
                let usual = usual.creations;
                let found = found.creations;
                differences.push(Difference::Recreated { object: object.clone(), usual, found });
            }

            for path in usual.fields.keys().chain(found.fields.keys()).collect::<BTreeSet<_>>() {
                let [usual, found] = [usual, found].map(|group| group.fields.get(path).map(|values| values.join(", ")));
                let differs = match self.varying.get(&(object.clone(), path.clone())) {
                    Some(is_required) => *is_required && found.is_none(),
                    None => usual != found,
                };
                if differs {
                    differences.push(Difference::Field { object: object.clone(), path: path.clone(), usual, found });
                }
            }
        }

        for pair @ (first, second) in &self.pairs {
            if is_part(found, pair) == Some(false) {
                let (object, path) = first.clone();
                let other = format!("{} {}", second.0, second.1);
                differences.push(Difference::Unequal { object, path, other });
            }
        }
        differences
    }
}

/// `secrets/default/login`
pub(super) type ObjectId = String;

impl Difference {
    /// What it is about.
    pub fn subject(&self) -> &str {
        match self {
            Difference::Count { object, .. }
            | Difference::Recreated { object, .. }
            | Difference::NotReplaced { object, .. }
            | Difference::NotRenewed { object, .. }
            | Difference::Field { object, .. }
            | Difference::Unequal { object, .. } => object,
            Difference::Expectation { place, .. } | Difference::Script { place, .. } => place,
            Difference::Step { line, .. } => line,
            Difference::Before(_, difference) => difference.subject(),
        }
    }

    pub(super) fn harm(&self) -> Harm<'_> {
        let (what, path) = match self {
            Difference::Before(_, difference) => return difference.harm(),
            Difference::Count { usual, found, .. } if found < usual => ("missing", ""),
            Difference::Count { .. } => ("left over", ""),
            Difference::Recreated { .. } => ("recreated", ""),
            Difference::NotReplaced { .. } => ("not replaced", ""),
            Difference::NotRenewed { path, .. } => ("not renewed", path.as_str()),
            Difference::Field { path, found: None, .. } => ("missing", path.as_str()),
            Difference::Field { path, usual: None, .. } => ("left over", path.as_str()),
            Difference::Field { path, .. } | Difference::Unequal { path, .. } => ("wrong", path.as_str()),
            Difference::Expectation { .. } | Difference::Step { .. } | Difference::Script { .. } => ("fails", ""),
        };
        (self.subject(), what, path)
    }

    /// Hides private text before a message cuts it.
    pub(super) fn hide(&mut self, mask: &Mask) {
        match self {
            Difference::Before(_, difference) => difference.hide(mask),
            Difference::Field { usual, found, .. } => {
                usual.iter_mut().chain(found).for_each(|value| *value = mask.hide(value));
            }
            Difference::Expectation { message, .. }
            | Difference::Script { message, .. }
            | Difference::Step { error: message, .. } => *message = mask.hide(message),
            _ => {}
        }
    }

    pub(super) fn is_of_status(&self) -> bool {
        match self {
            Difference::Before(_, difference) => difference.is_of_status(),
            other => matches!(other, Difference::Field { path, .. } if path.starts_with("status.")),
        }
    }
}

fn quote(value: &str) -> String {
    match value.char_indices().nth(MAX_VALUE) {
        Some((end, _)) => format!("{:?}…", &value[..end]),
        None => format!("{value:?}"),
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Difference::Count { object, found: 0, .. } => write!(f, "{object} is missing"),
            Difference::Count { object, usual: 0, .. } => write!(f, "{object} is left over"),
            Difference::Count { object, usual, found } => write!(f, "there are {found} of {object} instead of {usual}"),
            Difference::Recreated { object, usual, found } => {
                write!(f, "{object} was deleted and made again (creations: {found} instead of {usual})")
            }
            Difference::NotReplaced { object, step, found: 0, .. } => {
                write!(f, "{object} was not replaced after step {step}")
            }
            Difference::NotReplaced { object, step, usual, found } => {
                write!(f, "step {step} replaced {found} of {object} instead of {usual}")
            }
            Difference::NotRenewed { object, path, step } => {
                write!(f, "{object} {path} was not renewed after step {step}")
            }
            Difference::Field { object, path, usual, found }
                if object.starts_with("secrets/") && path.starts_with("data.") =>
            {
                match (usual, found) {
                    (Some(_), Some(_)) => write!(f, "{object} has another value in {path}"),
                    (Some(_), None) => write!(f, "{object} lacks {path}"),
                    (None, _) => write!(f, "{object} also has {path}"),
                }
            }
            Difference::Field { object, path, usual, found } => match (usual.as_deref(), found.as_deref()) {
                // They differ only in private text.
                (Some(usual), Some(found)) if usual == found => {
                    write!(f, "{object} has another value in {path}: {}", quote(found))
                }
                (Some(usual), Some(found)) => {
                    write!(f, "{object} has {path} {} instead of {}", quote(found), quote(usual))
                }
                (Some(usual), None) => write!(f, "{object} lacks {path} {}", quote(usual)),
                (None, found) => write!(f, "{object} also has {path} {}", quote(found.unwrap_or(""))),
            },
            Difference::Unequal { object, path, other } => write!(f, "{object} {path} is no longer part of {other}"),
            Difference::Before(step, difference) => write!(f, "before step {step}, {difference}"),
            Difference::Expectation { place, message } => write!(f, "an expectation fails: {message} ({place})"),
            Difference::Step { number, line, error } => {
                write!(f, "step {number}, `{line}`, fails: {}", error.lines().next().unwrap_or(""))
            }
            Difference::Script { place, message } => write!(f, "the script stops: {message} ({place})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A Secret with a password, and a ConfigMap that repeats it.
    fn end_with(secret: &str, config: &str, creations: usize) -> Objects {
        let group = |value: &str| Group {
            count: 1,
            creations,
            fields: [("data.p".into(), vec![value.into()])].into(),
            ..Group::default()
        };
        [("secrets/a".into(), group(secret)), ("configmaps/a".into(), group(config))].into()
    }

    #[test]
    fn a_random_value_may_differ_but_not_from_its_copy() {
        let usual = Usual::learn(&[end_with("hunter2", "a:hunter2", 1), end_with("swordfish", "a:swordfish", 2)]);
        let compare = |found| usual.compare(&found).iter().map(ToString::to_string).collect::<Vec<_>>();

        assert_eq!(compare(end_with("letmein", "letmein", 1)), [""; 0]);
        assert_eq!(
            compare(end_with("letmein", "other", 2)),
            ["secrets/a data.p is no longer part of configmaps/a data.p"]
        );
        assert_eq!(
            compare(end_with("x", "x", 3))[1],
            "secrets/a was deleted and made again (creations: 3 instead of 2)"
        );
        assert_eq!(compare(Objects::new()), ["configmaps/a is missing", "secrets/a is missing"]);
    }

    #[test]
    fn runs_with_different_objects_are_no_baseline() {
        assert_eq!(Usual::learn(&[end_with("a", "a", 1), Objects::new()]).unstable.first().unwrap(), "configmaps/a");
    }
}
