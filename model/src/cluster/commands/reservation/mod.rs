//! Reservations: creation and change, and what their end brings for their jobs.

mod advance;
mod close;
mod devices;
mod names;
mod nodes;
mod put;
