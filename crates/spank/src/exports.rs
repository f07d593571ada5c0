//! The functions that plug-ins call. Those that write a message are in `messages.rs`.
//!
//! Safety, for all of them: each pointer is null or what spank(8) says. A handle is only compared.

use std::ffi::{c_char, c_int, c_void};

use muster_dialect::errno::{
    ESPANK_BAD_ARG, ESPANK_ENV_EXISTS, ESPANK_ENV_NOEXIST, ESPANK_ERROR, ESPANK_NOSPACE, ESPANK_NOT_AVAIL,
    ESPANK_NOT_LOCAL, ESPANK_NOT_REMOTE, ESPANK_NOT_TASK, SlurmError,
};
use muster_dialect::raw;

use crate::abi::{Callback, Context, RawOption, c_list, c_text, text};
use crate::host::{VARIABLES_MAX, Variables, host, is_name};
use crate::items::Value;
use crate::options::PluginOption;
use crate::stack::{Plugin, Stack};

type Handle = *const c_void;
type Text = *const c_char;
type Outcome = Result<(), SlurmError>;

/// From `S_JOB_PID_TO_GLOBAL_ID` to `S_JOB_GLOBAL_TO_LOCAL_ID`: the pid or the number of a task comes first.
const ITEMS_WITH_KEY: [c_int; 4] = [15, 16, 17, 18];
/// `S_JOB_ARGV` and `S_JOB_SUPPLEMENTARY_GIDS` have two results: a list and its length.
const ITEMS_WITH_COUNT: [c_int; 2] = [9, 19];

#[unsafe(no_mangle)]
extern "C" fn spank_context() -> c_int {
    Stack::loaded().map_or(0, |stack| stack.context as c_int)
}

#[unsafe(no_mangle)]
extern "C" fn spank_remote(handle: Handle) -> c_int {
    caller(handle).map_or(-1, |(stack, _)| (stack.context == Context::Remote).into())
}

#[unsafe(no_mangle)]
extern "C" fn spank_strerror(code: u32) -> Text {
    c_text(&SlurmError::new(code).text())
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_symbol_supported(symbol: Text) -> c_int {
    let Ok(symbol) = (unsafe { text(symbol) }) else { return -1 };
    symbol.strip_prefix(Callback::PREFIX).is_some_and(|name| Callback::NAMES.contains(&name)).into()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_get_item(handle: Handle, item: c_int, mut rest: ...) -> u32 {
    let key = if ITEMS_WITH_KEY.contains(&item) { unsafe { rest.next_arg::<u32>() } } else { 0 };
    let to = unsafe { rest.next_arg::<*mut c_void>() };
    let next = if ITEMS_WITH_COUNT.contains(&item) { unsafe { rest.next_arg::<*mut c_void>() } } else { to };
    answer(handle, |stack, _| unsafe {
        match host().item(stack.context, item, key)? {
            Value::U16(number) => put(to, number),
            Value::U32(number) => put(to, number),
            Value::U64(number) => put(to, number),
            Value::Text(text) => put(to, c_text(&text)),
            Value::Arguments(words) => put(to, words.len() as c_int).and(put(next, c_list(words))),
            Value::Environment(variables) => put(to, c_list(&variables)),
            Value::Groups(gids) => put(to, gids.to_vec().leak().as_mut_ptr()).and(put(next, gids.len() as c_int)),
        }
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_option_register(handle: Handle, option: Option<&RawOption>) -> u32 {
    answer(handle, |stack, plugin| {
        require(host().callback == Some(Callback::Init), ESPANK_BAD_ARG)?;
        stack.register(unsafe { PluginOption::read(&plugin.name, option.ok_or(ESPANK_BAD_ARG)?) }?)
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_option_getopt(handle: Handle, option: Option<&RawOption>, to: *mut c_void) -> u32 {
    use Callback::{Exit, Init, InitPostOpt, SlurmdExit, TaskPostFork};
    answer(handle, |_, plugin| unsafe {
        // A caller that wants no value passes null.
        let _ = put(to, std::ptr::null::<c_char>());
        let is_hidden = matches!(host().callback, Some(Init | InitPostOpt | TaskPostFork | Exit | SlurmdExit));
        require(!is_hidden, ESPANK_NOT_AVAIL)?;
        let option = PluginOption::read(&plugin.name, option.ok_or(ESPANK_BAD_ARG)?)?;
        let given = option.given().ok_or(ESPANK_ERROR)?;
        option.value(&given).map_or(Ok(()), |value| put(to, c_text(value)))
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_prepend_task_argv(handle: Handle, count: c_int, words: *const Text) -> u32 {
    answer(handle, |_, _| {
        require(matches!(host().callback, Some(Callback::TaskInitPrivileged | Callback::TaskInit)), ESPANK_NOT_TASK)?;
        require(count >= 0 && !words.is_null(), ESPANK_BAD_ARG)?;
        host().wrapper.splice(..0, (0..count as usize).map_while(|at| unsafe { text(*words.add(at)) }.ok()));
        Ok(())
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_getenv(handle: Handle, name: Text, buffer: *mut u8, size: c_int) -> u32 {
    in_environment(handle, |variables| unsafe { get(variables, name, buffer, size) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_setenv(handle: Handle, name: Text, value: Text, overwrite: c_int) -> u32 {
    in_environment(handle, |variables| unsafe { set(variables, text(name)?, text(value)?, overwrite) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_unsetenv(handle: Handle, name: Text) -> u32 {
    in_environment(handle, |variables| unsafe { text(name) }.map(|name| _ = variables.remove(&name)))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_job_control_getenv(handle: Handle, name: Text, buffer: *mut u8, size: c_int) -> u32 {
    in_job_control(handle, |variables| unsafe { get(variables, name, buffer, size) })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_job_control_setenv(handle: Handle, name: Text, value: Text, overwrite: c_int) -> u32 {
    in_job_control(handle, |variables| {
        let (name, value) = unsafe { (text(name)?, text(value)?) };
        require(is_name(&name), ESPANK_BAD_ARG)?;
        // The other half is for options.
        require(variables.len() < VARIABLES_MAX / 2 || variables.contains_key(&name), ESPANK_NOSPACE)?;
        set(variables, name, value, overwrite)
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn spank_job_control_unsetenv(handle: Handle, name: Text) -> u32 {
    in_job_control(handle, |variables| unsafe { text(name) }.map(|name| _ = variables.remove(&name)))
}

fn caller(handle: Handle) -> Result<(&'static Stack, &'static Plugin), SlurmError> {
    Stack::loaded().and_then(|stack| Some((stack, stack.plugin(handle)?))).ok_or(ESPANK_BAD_ARG)
}

fn answer(handle: Handle, work: impl FnOnce(&Stack, &Plugin) -> Outcome) -> u32 {
    caller(handle).and_then(|(stack, plugin)| work(stack, plugin)).err().map_or(0, |error| error.code)
}

fn require(is_so: bool, otherwise: SlurmError) -> Outcome {
    is_so.then_some(()).ok_or(otherwise)
}

fn in_environment(handle: Handle, work: impl FnOnce(&mut Variables) -> Outcome) -> u32 {
    answer(handle, |stack, _| {
        require(stack.context == Context::Remote, ESPANK_NOT_REMOTE)?;
        work(&mut host().environment)
    })
}

fn in_job_control(handle: Handle, work: impl FnOnce(&mut Variables) -> Outcome) -> u32 {
    answer(handle, |stack, _| {
        require(matches!(stack.context, Context::Local | Context::Allocator), ESPANK_NOT_LOCAL)?;
        work(&mut host().job_control)
    })
}

/// A value that does not fit is cut.
unsafe fn get(variables: &Variables, name: Text, buffer: *mut u8, size: c_int) -> Outcome {
    require(size > 0 && !buffer.is_null(), ESPANK_BAD_ARG)?;
    let value = raw::bytes(variables.get(&unsafe { text(name) }?).ok_or(ESPANK_ENV_NOEXIST)?);
    let length = value.len().min(size as usize - 1);
    unsafe {
        buffer.copy_from(value.as_ptr(), length);
        buffer.add(length).write(0);
    }
    require(length == value.len(), ESPANK_NOSPACE)
}

fn set(variables: &mut Variables, name: String, value: String, overwrite: c_int) -> Outcome {
    require(!name.is_empty() && !name.contains('='), ESPANK_BAD_ARG)?;
    require(overwrite != 0 || !variables.contains_key(&name), ESPANK_ENV_EXISTS)?;
    variables.insert(name, value);
    Ok(())
}

unsafe fn put<T>(to: *mut c_void, value: T) -> Outcome {
    require(!to.is_null(), ESPANK_BAD_ARG).map(|()| unsafe { to.cast::<T>().write_unaligned(value) })
}
