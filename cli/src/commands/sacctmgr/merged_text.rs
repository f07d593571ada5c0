//! One text from those of several clusters, as Slurm prints it for all of them.

/// A heading, and the lines below it that begin with two blanks.
struct Section<'a> {
    heading: &'a str,
    items: Vec<&'a str>,
}

/// Sections with the same heading become one, in which each line stands once. `names_cluster`: whether a line says what
/// one cluster has or lacks.
pub(super) fn merge<'a>(texts: impl IntoIterator<Item = &'a str>, names_cluster: impl Fn(&str) -> bool) -> String {
    let mut merged: Vec<Section<'_>> = Vec::new();
    for text in texts {
        let mut next = 0;
        for section in sections(text) {
            match merged[next..].iter().position(|known| known.heading == section.heading) {
                Some(ahead) => {
                    next += ahead;
                    let known = &mut merged[next].items;
                    let new: Vec<&str> = section.items.into_iter().filter(|item| !known.contains(item)).collect();
                    known.extend(new);
                }
                None => {
                    // Lines that each name their cluster stay in the order of the clusters.
                    next += merged[next..].iter().take_while(|known| names_cluster(known.heading)).count();
                    merged.insert(next, section);
                }
            }
            next += 1;
        }
    }
    let lines = merged.iter().flat_map(|section| [section.heading].into_iter().chain(section.items.iter().copied()));
    lines.collect()
}

fn sections(text: &str) -> Vec<Section<'_>> {
    let mut sections = Vec::new();
    for line in text.split_inclusive('\n') {
        match sections.last_mut() {
            Some(Section { items, .. }) if line.starts_with("  ") => items.push(line),
            _ => sections.push(Section { heading: line, items: Vec::new() }),
        }
    }
    sections
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shared_lines_stand_once_and_the_associations_of_all_clusters_follow_each_other() {
        let alpha = " Associations =\n  C = alpha\n Settings\n  MaxJobs = 3\n";
        let beta = " Adding User(s)\n  bob\n Associations =\n  C = beta\n Settings\n  MaxJobs = 3\n";
        let both = " Adding User(s)\n  bob\n Associations =\n  C = alpha\n  C = beta\n Settings\n  MaxJobs = 3\n";
        assert_eq!(merge([alpha, beta], |_| false), both);
        assert_eq!(
            merge(["x on cluster a\nNothing\n", "x on cluster b\nNothing\n"], |line| line.starts_with('x')),
            "x on cluster a\nx on cluster b\nNothing\n"
        );
    }
}
