//! Building an [`UpdateJob`]: the field mask and the specification always agree.

use crate::durable::{JobField, JobSpec, JobTarget, UpdateJob};

impl UpdateJob {
    /// An update that changes nothing yet.
    pub fn of(target: JobTarget) -> Self {
        Self { target: Some(target), ..Self::default() }
    }

    /// Adds a field. `change` writes its new value into the specification.
    pub fn set(&mut self, field: JobField, change: impl FnOnce(&mut JobSpec)) {
        if !self.fields.contains(&field.into()) {
            self.fields.push(field.into());
        }
        change(self.spec.get_or_insert_default());
    }

    /// The same update with another field.
    #[must_use]
    pub fn with(mut self, field: JobField, change: impl FnOnce(&mut JobSpec)) -> Self {
        self.set(field, change);
        self
    }
}
