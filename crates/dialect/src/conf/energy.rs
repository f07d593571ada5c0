//! What nodes measure: `AcctGatherEnergyType`, the inlet temperature, and `acct_gather.conf`.
//!
//! That file may have passwords. So it is no part of a version: each node reads its own.

use super::config::Config;
use super::keys::Support;
use super::lexer;
use super::value::Value;

pub const ACCT_GATHER_CONF: &str = "acct_gather.conf";
const PERIOD_DEFAULT_S: u64 = 30;
/// Longest time between two samples of energy. A counter of RAPL may wrap within a few minutes.
pub const ENERGY_PERIOD_S_MAX: u64 = 60;
/// Other keys of acct_gather.conf have no effect.
pub(super) const KEYS: &[(&str, Support)] = &[
    ("EnergyIPMICalcAdjustment", Support::ActedWords(&["yes"])),
    ("EnergyIPMIFrequency", Support::Acted),
    ("EnergyIPMIPowerSensors", Support::ActedWords(&["Node=DCMI"])),
];

/// Where the inlet temperature comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InletSensor {
    Dcmi,
    /// It has millidegrees Celsius, as the files of hwmon do. `%n` stands for the node's name.
    File(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnergyConf {
    /// The BMC measures the whole node, so the next two are then off.
    pub ipmi: bool,
    pub rapl: bool,
    pub gpu: bool,
    pub period_s: u64,
}

impl Config {
    pub fn energy(&self) -> EnergyConf {
        let plugins = self.plugins("AcctGatherEnergyType");
        let [ipmi, rapl, gpu] = ["ipmi", "rapl", "gpu"].map(|name| plugins.iter().any(|it| it == name));
        let period_s = match self.setting("AcctGatherNodeFreq") {
            Some(Value::Number(seconds @ 1..)) => ENERGY_PERIOD_S_MAX.min(*seconds),
            _ => PERIOD_DEFAULT_S,
        };
        EnergyConf { ipmi, rapl: rapl && !ipmi, gpu: gpu && !ipmi, period_s }
    }

    /// `SlurmdParameters=muster_inlet=`.
    pub fn inlet_sensor(&self) -> Result<Option<InletSensor>, String> {
        let list = self.setting("SlurmdParameters").map(ToString::to_string).unwrap_or_default();
        let mut pairs = list.split(',').map(|item| item.split_once('=').unwrap_or((item, "")));
        match pairs.find(|(key, _)| key.eq_ignore_ascii_case("muster_inlet")) {
            None => Ok(None),
            Some((_, word)) if word.eq_ignore_ascii_case("dcmi") => Ok(Some(InletSensor::Dcmi)),
            Some((_, path)) if path.starts_with('/') => Ok(Some(InletSensor::File(path.to_owned()))),
            Some((_, other)) => Err(format!("muster_inlet={other} is neither dcmi nor an absolute path")),
        }
    }
}

impl EnergyConf {
    /// Takes the settings of acct_gather.conf. Returns each key, and why it has no effect if it has none.
    pub fn read_file(&mut self, text: &str) -> Vec<(String, Option<&'static str>)> {
        let pairs = lexer::pairs(text);
        pairs.map(|pair| (pair.key.clone(), self.set(&pair.key, &pair.value).err())).collect()
    }

    fn set(&mut self, key: &str, value: &str) -> Result<(), &'static str> {
        match key.to_ascii_lowercase().strip_prefix("energyipmi").ok_or("only energy is gathered")? {
            _ if !self.ipmi => Err("AcctGatherEnergyType does not name ipmi"),
            "frequency" => {
                let seconds = value.parse().ok().filter(|it| *it != 0).ok_or("it is no positive number")?;
                self.period_s = ENERGY_PERIOD_S_MAX.min(seconds);
                Ok(())
            }
            _ if value.split(';').any(|word| is_acted_word(key, word)) => Ok(()),
            "calcadjustment" => Err("the time since the last sample always counts"),
            _ => Err("the node's own BMC is asked for the system power of DCMI"),
        }
    }
}

fn is_acted_word(key: &str, word: &str) -> bool {
    let row = KEYS.iter().find(|(name, _)| name.eq_ignore_ascii_case(key));
    matches!(row, Some((_, Support::ActedWords(words))) if words.iter().any(|it| it.eq_ignore_ascii_case(word)))
}
