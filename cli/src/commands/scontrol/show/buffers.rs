//! `scontrol show burstbuffer` and `scontrol show bbstat`.

use muster_dialect::conf::extensions::BURST_BUFFER;
use muster_proto::wire::{ShowBuffers, request};

use super::super::{Control, change};
use crate::connect::block_on;

/// `words`: those for `slurm_bb_get_status`.
pub(super) fn run(control: &Control, words: Option<&[String]>) -> u8 {
    let reach = match control.site().and_then(|site| Ok((site.config.uses(&BURST_BUFFER), control.reach()?))) {
        Ok((true, reach)) => reach,
        Ok((false, _)) => return 0,
        Err(code) => return code,
    };
    let asked = ShowBuffers { asks_script: words.is_some(), words: words.unwrap_or_default().to_vec() };
    match block_on(change(&reach, request::Body::ShowBuffers(asked))) {
        Ok(done) => control.print(&done.message),
        Err(refusal) => control.fail(&format!("slurm_load_burst_buffer_info error: {}", refusal.text)),
    }
}
