//! All invariants of the state.

mod fences;
mod het;
mod state;

pub use state::Violation;
