//! An object on the command line, with its namespace in any of the forms that scripts and kubectl have.

use std::fmt;

/// `deployment/web`, `shop:deployment/web` or, in one word, `deployment/web -n shop`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Object {
    /// Without the namespace: `deployment/web`.
    pub name: String,
    pub namespace: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum ObjectError {
    /// The text is in none of the forms.
    Form(String),
    TwoNamespaces(String, String),
}

impl fmt::Display for ObjectError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ObjectError::Form(text) => {
                write!(out, "{text:?} names no object; write KIND/NAME -n NAMESPACE, or NAMESPACE:KIND/NAME")
            }
            ObjectError::TwoNamespaces(one, other) => write!(out, "two namespaces are given, {one} and {other}"),
        }
    }
}

impl From<ObjectError> for String {
    fn from(error: ObjectError) -> String {
        error.to_string()
    }
}

impl Object {
    /// Reads an object; `flag` is the value of `--namespace`.
    pub(super) fn parse(text: &str, flag: Option<&str>) -> Result<Object, ObjectError> {
        let wrong = || ObjectError::Form(text.to_owned());
        let (name, behind) = match text.split_whitespace().collect::<Vec<_>>()[..] {
            [name, "-n" | "--namespace", namespace] => (name, Some(namespace)),
            [name, option] if option.starts_with('-') => {
                let namespace = ["--namespace=", "-n=", "-n"].into_iter().find_map(|start| option.strip_prefix(start));
                (name, Some(namespace.ok_or_else(wrong)?))
            }
            _ => (text, None),
        };
        // A colon after the slash belongs to the name: `clusterrole/system:node`.
        let (before, name) = match name.split_once(':') {
            Some((namespace, rest)) if !namespace.contains('/') => (Some(namespace), rest),
            _ => (None, name),
        };
        if before == Some("") || behind == Some("") {
            return Err(wrong());
        }
        let mut given = [before, behind, flag].into_iter().flatten();
        let namespace = given.next();
        match namespace.zip(given.find(|other| Some(*other) != namespace)) {
            Some((one, other)) => Err(ObjectError::TwoNamespaces(one.to_owned(), other.to_owned())),
            None => Ok(Object { name: name.to_owned(), namespace: namespace.map(str::to_owned) }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_name_the_same_object() {
        let web = Ok(Object { name: "deployment/web".into(), namespace: Some("shop".into()) });
        assert_eq!(Object::parse("deployment/web", Some("shop")), web);
        assert_eq!(Object::parse("shop:deployment/web", Some("shop")), web);
        assert_eq!(Object::parse("shop:deployment/web", None), web);
        for option in ["-n shop", "-nshop", "-n=shop", "--namespace shop", "--namespace=shop"] {
            assert_eq!(Object::parse(&format!("deployment/web {option}"), None), web, "{option}");
        }
    }

    #[test]
    fn a_name_may_have_a_colon() {
        let name = "clusterrole/system:node";
        assert_eq!(Object::parse(name, None), Ok(Object { name: name.into(), namespace: None }));
    }

    #[test]
    fn a_namespace_is_neither_empty_nor_contradicted() {
        for text in [":pod/a", "pod/a -n", "pod/a -x"] {
            assert_eq!(Object::parse(text, None), Err(ObjectError::Form(text.into())));
        }
        assert_eq!(Object::parse("a:pod/x", Some("b")), Err(ObjectError::TwoNamespaces("a".into(), "b".into())));
    }
}
