//! Listings as gRPC replies: encoded row by row, once for all requests that ask the same.
//!
//! ```text
//! same query ─┐                          ┌─► reply   the same bytes for each,
//! same query ─┼─► one build ─► encoder ──┼─► reply   never copied
//! same query ─┘                          └─► reply
//! ```

mod body;
mod coalescing;
mod encoder;

pub(crate) use body::ListingService;
pub(crate) use coalescing::{ListingCoalescer, ListingKey, ListingSource};
pub(crate) use encoder::{EncodedListing, ListedRow, add_encoded_row, encode};
