//! The two text formats of PMI. Version 1 has lines `cmd=put key=a value=b`. Version 2 has a length in six characters,
//! then `cmd=kvs-put;key=a;value=b;`, with `;;` for a semicolon in a value.

use std::io;

/// Largest PMI request, bytes. A value has 1 KiB.
const REQUEST_BYTES_MAX: usize = 64 * 1024;
const LENGTH_BYTES: usize = 6;

/// Every connection begins with version 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Version {
    #[default]
    One,
    Two,
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) version: Version,
    pairs: Vec<(String, String)>,
}

impl Request {
    /// Takes the first request out of `buffer`, if it is complete.
    pub(super) fn take(buffer: &mut Vec<u8>, version: Version) -> io::Result<Option<Self>> {
        let range = match version {
            Version::One => end_of_line(buffer).map(|end| 0..end),
            Version::Two => length(buffer)?.map(|length| LENGTH_BYTES..LENGTH_BYTES + length),
        };
        let Some(range) = range.filter(|range| range.end <= buffer.len()) else {
            return if buffer.len() > REQUEST_BYTES_MAX { Err(io::Error::other("it is too long")) } else { Ok(None) };
        };
        let text = String::from_utf8_lossy(&buffer[range.clone()]).into_owned();
        buffer.drain(..range.end);
        let words = if version == Version::One { words_of_line(&text) } else { words_of_frame(&text) };
        let pairs = words.iter().filter_map(|word| word.split_once('='));
        Ok(Some(Self { version, pairs: pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect() }))
    }

    /// Empty if the request does not have the key.
    pub(super) fn get(&self, key: &str) -> &str {
        self.pairs.iter().find(|(known, _)| known == key).map_or("", |(_, value)| value)
    }

    /// The answer to this request. `rc` is 0 for success.
    pub(super) fn answer(&self, rc: i32, pairs: &[(&str, &str)]) -> String {
        let command = self.get("cmd");
        if self.version == Version::One {
            let pairs: String = pairs.iter().map(|(key, value)| format!(" {key}={value}")).collect();
            return format!("cmd={} rc={rc}{pairs}\n", name_of_answer(command));
        }
        let thread = Some(("thrid", self.get("thrid"))).filter(|(_, id)| !id.is_empty());
        let pair = |(key, value): &(&str, &str)| format!("{key}={};", value.replace(';', ";;"));
        let text =
            format!("cmd={command}-response;{}rc={rc};", thread.iter().chain(pairs).map(pair).collect::<String>());
        format!("{:<LENGTH_BYTES$}{text}", text.len())
    }
}

/// A spawn has several lines, up to `endcmd`.
fn end_of_line(buffer: &[u8]) -> Option<usize> {
    let end: &[u8] = if buffer.starts_with(b"mcmd=") { b"\nendcmd\n" } else { b"\n" };
    buffer.windows(end.len()).position(|window| window == end).map(|at| at + end.len())
}

fn length(buffer: &[u8]) -> io::Result<Option<usize>> {
    let parse = |digits| String::from_utf8_lossy(digits).trim().parse().map_err(io::Error::other);
    buffer.get(..LENGTH_BYTES).map(parse).transpose()
}

/// `value` comes last, and may have blanks.
fn words_of_line(line: &str) -> Vec<String> {
    let (head, value) = line.split_at(line.find(" value=").unwrap_or(line.len()));
    head.split_whitespace().chain([value.trim()]).map(str::to_owned).collect()
}

fn words_of_frame(text: &str) -> Vec<String> {
    text.replace(";;", "\0").split(';').map(|word| word.replace('\0', ";")).collect()
}

fn name_of_answer(command: &str) -> String {
    match command {
        "init" => "response_to_init".to_owned(),
        "barrier_in" => "barrier_out".to_owned(),
        "finalize" => "finalize_ack".to_owned(),
        // It has `mcmd` in place of `cmd`.
        "" => "spawn_result".to_owned(),
        _ => match command.strip_prefix("get_") {
            Some(name) => name.to_owned(),
            None => format!("{}_result", command.trim_end_matches("_name")),
        },
    }
}
