//! Asks the node's own BMC for its power and inlet temperature, with `ipmitool` and the commands of DCMI.

use std::time::Duration;

use crate::hooks::output_of;

/// How long the BMC may take to answer one question about power or temperature.
const BMC_WAIT_MAX: Duration = Duration::from_secs(10);
/// Get Power Reading, for the system's power.
const POWER: &str = "raw 0x2c 0x02 0xdc 0x01 0x00 0x00";
/// Get Temperature Readings, for all inlet sensors from the first on.
const INLET: &str = "raw 0x2c 0x10 0xdc 0x01 0x40 0x00 0x01";
/// The first byte of each answer.
const DCMI: u8 = 0xdc;

pub(super) async fn milliwatts() -> Result<u64, String> {
    let watts = watts(&ask(POWER).await?).ok_or("the BMC does not know the power")?;
    Ok(u64::from(watts) * 1_000)
}

pub(super) async fn inlet_millidegrees() -> Result<i32, String> {
    Ok(warmest_inlet(&ask(INLET).await?).ok_or("the BMC has no inlet sensor")? * 1_000)
}

async fn ask(question: &str) -> Result<Vec<u8>, String> {
    let failed = |why: &str| format!("ipmitool {question}: {why}");
    let arguments: Vec<&str> = question.split(' ').collect();
    let text = output_of("ipmitool", &arguments, BMC_WAIT_MAX).await.map_err(|why| failed(&why))?;
    text.split_whitespace().map(|it| u8::from_str_radix(it, 16).map_err(|_| failed("it printed no bytes"))).collect()
}

/// The flag "measurement active" is not read: some versions of OpenBMC measure, and leave it off. Without a sensor they say 0.
fn watts(answer: &[u8]) -> Option<u16> {
    let [DCMI, low, high, ..] = answer else { return None };
    Some(u16::from_le_bytes([*low, *high])).filter(|watts| ![0, u16::MAX].contains(watts))
}

/// Each sensor has two bytes: degrees with the sign in the highest bit, and its number.
fn warmest_inlet(answer: &[u8]) -> Option<i32> {
    let [DCMI, _, count, sensors @ ..] = answer else { return None };
    let degrees = |sensor: &[u8; 2]| i32::from(sensor[0] & 0x7f) * if sensor[0] < 0x80 { 1 } else { -1 };
    sensors.as_chunks().0.iter().take((*count).into()).map(degrees).max()
}
