//! `+a,-b[2-4]`: a list in which each item says whether it is added or removed.

/// The items to add and those to remove, each as a list that may be empty. `None`: an item has no sign.
pub(super) fn split(list: &str) -> Option<[String; 2]> {
    let mut parts: [Vec<&str>; 2] = Default::default();
    let mut is_in_range = false;
    let is_separator = |letter: char| {
        is_in_range = letter == '[' || (is_in_range && letter != ']');
        letter == ',' && !is_in_range
    };
    for item in list.split(is_separator) {
        match item.split_at_checked(1)? {
            (_, "") => return None,
            ("+", name) => parts[0].push(name),
            ("-", name) => parts[1].push(name),
            _ => return None,
        }
    }
    Some(parts.map(|names| names.join(",")))
}

#[cfg(test)]
mod tests {
    use super::split;

    #[test]
    fn each_item_needs_a_sign() {
        assert_eq!(split("+a,-b[2-4,6],+c"), Some(["a,c".to_owned(), "b[2-4,6]".to_owned()]));
        for plain in ["", "a", "+a,b", "-", "+a,"] {
            assert_eq!(split(plain), None, "{plain}");
        }
    }
}
