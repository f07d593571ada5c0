//! Writes metrics in the OpenMetrics text format.

use std::fmt::Error;

use muster_raft_store::{DURATION_BUCKETS_US, Times};
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;

/// Writes the page: one method for each type of metric.
pub(super) struct Page<'a>(pub(super) DescriptorEncoder<'a>);

impl Page<'_> {
    pub(super) fn gauge(&mut self, name: &str, help: &str, value: f64) -> Result<(), Error> {
        self.0.encode_descriptor(name, help, None, MetricType::Gauge)?.encode_gauge(&value)
    }

    pub(super) fn gauge_if_known(&mut self, name: &str, help: &str, value: Option<f64>) -> Result<(), Error> {
        let mut metric = self.0.encode_descriptor(name, help, None, MetricType::Gauge)?;
        value.map_or(Ok(()), |value| metric.encode_gauge(&value))
    }

    pub(super) fn counter(&mut self, name: &str, help: &str, value: u64) -> Result<(), Error> {
        let mut metric = self.0.encode_descriptor(name, help, None, MetricType::Counter)?;
        metric.encode_counter::<NoLabelSet, _, u64>(&value, None)
    }

    /// Rows of (label, its value, number).
    pub(super) fn labelled(
        &mut self,
        name: &str,
        help: &str,
        of_type: MetricType,
        rows: &[(&str, String, f64)],
    ) -> Result<(), Error> {
        let counts = matches!(of_type, MetricType::Counter);
        let mut metric = self.0.encode_descriptor(name, help, None, of_type)?;
        for (label, value, number) in rows {
            let labels = [(*label, value.as_str())];
            let mut one = metric.encode_family(&labels)?;
            match counts {
                true => one.encode_counter::<NoLabelSet, _, u64>(number, None)?,
                false => one.encode_gauge(number)?,
            }
        }
        Ok(())
    }

    /// Rows of (labels with their values, number).
    pub(super) fn gauges<const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        rows: &[([(&str, &str); N], f64)],
    ) -> Result<(), Error> {
        let mut metric = self.0.encode_descriptor(name, help, None, MetricType::Gauge)?;
        for (labels, number) in rows {
            metric.encode_family(labels)?.encode_gauge(number)?;
        }
        Ok(())
    }

    pub(super) fn histogram(&mut self, name: &str, help: &str, times: &Times) -> Result<(), Error> {
        let bounds = DURATION_BUCKETS_US.iter().map(|us| seconds(*us)).chain([f64::INFINITY]);
        let buckets: Vec<(f64, u64)> = bounds.zip(times.buckets.iter().copied()).collect();
        let mut metric = self.0.encode_descriptor(name, help, None, MetricType::Histogram)?;
        metric.encode_histogram::<NoLabelSet>(seconds(times.total_us), times.count, &buckets, None)
    }
}

pub(super) fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}
