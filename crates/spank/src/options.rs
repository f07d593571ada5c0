//! The options that plug-ins add to the commands.

use std::ffi::c_int;

use muster_dialect::errno::{ESPANK_BAD_ARG, ESPANK_NOSPACE, SlurmError};
use muster_dialect::options::Takes;

use crate::abi::{Context, Level, OptionCallback, RawOption, c_text, text};
use crate::host::host;
use crate::stack::{Failure, Stack};

/// `SPANK_OPTION_MAXLEN`.
const NAME_BYTES_MAX: usize = 75;

pub struct PluginOption {
    pub name: String,
    pub takes: Takes,
    /// This and the next are for `--help`.
    pub value_name: String,
    pub usage: String,
    plugin: String,
    number: c_int,
    callback: Option<OptionCallback>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenOption {
    pub plugin: String,
    pub option: String,
    pub value: Option<String>,
}

impl PluginOption {
    /// The name under which its value is passed on. Without a value, the variable is empty.
    pub fn variable(&self) -> String {
        let name = format!("_SLURM_SPANK_OPTION_{}_{}", self.plugin, self.name);
        name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_")
    }

    /// The value that the text of its variable stands for.
    pub(crate) fn value<'a>(&self, text: &'a str) -> Option<&'a str> {
        match self.takes {
            Takes::No => None,
            Takes::Optional if text.is_empty() => None,
            Takes::Optional | Takes::Required => Some(text),
        }
    }

    /// The text of its variable, if it was given.
    pub(crate) fn given(&self) -> Option<String> {
        host().given.get(&self.variable()).cloned()
    }

    /// # Safety
    /// The texts of `raw` are null or C strings.
    pub(crate) unsafe fn read(plugin: &str, raw: &RawOption) -> Result<Self, SlurmError> {
        // SAFETY: see above.
        let [name, value_name, usage] = [raw.name, raw.arginfo, raw.usage].map(|it| unsafe { text(it) });
        Ok(Self {
            name: name?,
            takes: *[Takes::No, Takes::Required, Takes::Optional].get(raw.has_arg as usize).ok_or(ESPANK_BAD_ARG)?,
            value_name: value_name.unwrap_or_default(),
            usage: usage.unwrap_or_default(),
            plugin: plugin.to_owned(),
            number: raw.val,
            callback: raw.callback,
        })
    }
}

impl Stack {
    /// In the order of their registration.
    pub fn options(&self) -> Vec<&'static PluginOption> {
        host().options.clone()
    }

    pub fn given_options(&self) -> Vec<GivenOption> {
        let given = |it: &PluginOption| {
            let value = it.value(&it.given()?).map(str::to_owned);
            Some(GivenOption { plugin: it.plugin.clone(), option: it.name.clone(), value })
        };
        self.options().into_iter().filter_map(given).collect()
    }

    /// Hands an option to its plug-in. `text` is empty if it has no value.
    pub fn give(&self, option: &PluginOption, text: &str) -> Result<(), Failure> {
        host().given.insert(option.variable(), text.to_owned());
        let value = option.value(text).map_or(std::ptr::null_mut(), c_text);
        let is_remote = self.context == Context::Remote;
        // SAFETY: the plug-in has registered this function, and is never unloaded.
        match option.callback.map_or(0, |callback| unsafe { callback(option.number, value, is_remote.into()) }) {
            0 => Ok(()),
            _ => Err(Failure::Option { name: option.name.clone(), value: text.to_owned() }),
        }
    }

    /// The same for all that the host has got from the command.
    pub fn give_all(&self) -> Result<(), Failure> {
        self.options().into_iter().try_for_each(|option| option.given().map_or(Ok(()), |text| self.give(option, &text)))
    }

    pub(crate) fn register(&self, option: PluginOption) -> Result<(), SlurmError> {
        if option.name.len() > NAME_BYTES_MAX {
            return Err(ESPANK_NOSPACE);
        }
        match self.options().iter().find(|other| other.name == option.name) {
            None => host().options.push(Box::leak(Box::new(option))),
            Some(other) if other.plugin == option.plugin => {}
            Some(PluginOption { name, plugin, .. }) => {
                (self.log)(Level::Info, &format!("spank: --{name} of {} is left out: {plugin} has it", option.plugin));
            }
        }
        Ok(())
    }
}
