//! Requests to create or change a reservation. The members of JSON are read by the rules of scontrol's words.

mod description;
mod words;

pub use description::{DescribedReservation, described};
pub use words::{Wrong, check_complete, flag_word, read};
