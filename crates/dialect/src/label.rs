//! `srun --label`: each line of a task begins with the number of the task.

/// A labelled line is ended at the latest when it is longer than this, bytes.
const LINE_BYTES_MAX: usize = 64 * 1024;

/// The label of one task.
#[derive(Clone, Copy, Debug)]
pub struct Label {
    pub task: u32,
    /// Numbers are right-aligned to this width.
    pub width: usize,
}

impl Label {
    /// The width of the labels of a step.
    #[must_use]
    pub fn width_for(highest_task: u32) -> usize {
        highest_task.to_string().len()
    }

    /// The lines that `data` completes. `unfinished` is the beginning of a line, before and after the call.
    #[must_use]
    pub fn lines(self, unfinished: &mut Vec<u8>, data: &[u8], is_unbuffered: bool) -> Vec<u8> {
        let (prefix, mut out, mut rest) = (self.prefix(), Vec::with_capacity(data.len()), data);
        while !rest.is_empty() {
            let piece;
            (piece, rest) = rest.split_at(memchr::memchr(b'\n', rest).map_or(rest.len(), |at| at + 1));
            unfinished.extend_from_slice(piece);
            if is_unbuffered || unfinished.ends_with(b"\n") || unfinished.len() > LINE_BYTES_MAX {
                add_line(&mut out, &prefix, unfinished);
                unfinished.clear();
            }
        }
        out
    }

    /// Appends `0: text`, always as a whole line.
    pub fn write(self, out: &mut Vec<u8>, line: &[u8]) {
        add_line(out, &self.prefix(), line);
    }

    fn prefix(self) -> String {
        format!("{:1$}: ", self.task, self.width)
    }
}

fn add_line(out: &mut Vec<u8>, prefix: &str, line: &[u8]) {
    out.extend_from_slice(prefix.as_bytes());
    out.extend_from_slice(line);
    if !line.ends_with(b"\n") {
        out.push(b'\n');
    }
}
