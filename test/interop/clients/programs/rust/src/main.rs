use std::time::{Duration, UNIX_EPOCH};
use std::{env, error::Error, hint::black_box, thread};

use pyroscope::backend::pprof_backend;
use pyroscope::pyroscope::PyroscopeAgentBuilder;

/// The SDK uploads at each multiple of this time.
const UPLOAD_INTERVAL_MS: u64 = 10_000;

fn main() -> Result<(), Box<dyn Error>> {
    let (url, service) = (env::var("SERVER_URL")?, env::var("SERVICE")?);
    let user = env::var("PYROSCOPE_BASIC_AUTH_USER")?;
    let token = env::var("PYROSCOPE_BASIC_AUTH_PASSWORD")?;
    // The SDK drops samples while it prepares an upload, so the work must fit between two uploads.
    let now_ms = UNIX_EPOCH.elapsed()?.as_millis() as u64;
    thread::sleep(Duration::from_millis(
        UPLOAD_INTERVAL_MS - now_ms % UPLOAD_INTERVAL_MS,
    ));
    let backend = pprof_backend(Default::default(), Default::default());
    let agent = PyroscopeAgentBuilder::new(url, service, 100, "pyroscope-rs", "2", backend)
        .basic_auth(user, token)
        .tags(vec![("region", "eu")])
        .build()?
        .start()?;
    burn();
    agent.stop()?.shutdown();
    Ok(())
}

fn burn() {
    let end = cpu_time() + Duration::from_secs(3);
    while cpu_time() < end {
        for i in 0..1_000_000 {
            black_box(i);
        }
    }
}

fn cpu_time() -> Duration {
    let mut time = libc::timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    // SAFETY: The pointer is valid for the duration of the call.
    unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}
