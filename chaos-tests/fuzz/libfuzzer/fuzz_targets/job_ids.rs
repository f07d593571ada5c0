#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| muster_fuzz::run("job_ids", data));
