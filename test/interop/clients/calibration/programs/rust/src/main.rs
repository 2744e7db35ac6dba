use std::alloc::{GlobalAlloc, Layout};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, error::Error, hint::black_box, process, thread};

use libc::{CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID};
use pyroscope::backend::{jemalloc::jemalloc_backend, pprof_backend};
use pyroscope::pyroscope::PyroscopeAgentBuilder;
use tikv_jemallocator::Jemalloc;

const TICK: Duration = Duration::from_millis(500);
const OBJECT_BYTES: usize = 4096;

#[global_allocator]
static ALLOCATOR: Counting = Counting;
static HELD_BYTES: AtomicUsize = AtomicUsize::new(0);

/// Counts the whole heap, because the SDK holds a lot of memory too.
struct Counting;

// SAFETY: Both methods pass their arguments on unchanged.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        HELD_BYTES.fetch_add(layout.size(), Relaxed);
        Jemalloc.alloc(layout)
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        HELD_BYTES.fetch_sub(layout.size(), Relaxed);
        Jemalloc.dealloc(pointer, layout)
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let (url, service) = (env::var("SERVER_URL")?, env::var("SERVICE")?);
    let user = env::var("PYROSCOPE_BASIC_AUTH_USER")?;
    let token = env::var("PYROSCOPE_BASIC_AUTH_PASSWORD")?;
    let cpu_backend = pprof_backend(Default::default(), Default::default());
    let mut agents = Vec::new();
    for backend in [cpu_backend, jemalloc_backend()] {
        let builder = PyroscopeAgentBuilder::new(&url, &service, 100, "pyroscope-rs", "2", backend);
        agents.push(builder.basic_auth(&user, &token).build()?.start()?);
    }
    let _held = black_box(vec![vec![1u8; OBJECT_BYTES]; 131_072]);
    let mut due = Instant::now();
    let end = due + Duration::from_secs(env::var("RUN_SECONDS")?.parse()?);
    while Instant::now() < end {
        burn();
        println!(
            r#"{{"pid":{},"unixMs":{},"cpuNanos":{},"heldBytes":{}}}"#,
            process::id(),
            UNIX_EPOCH.elapsed()?.as_millis(),
            cpu_time(CLOCK_PROCESS_CPUTIME_ID).as_nanos(),
            HELD_BYTES.load(Relaxed)
        );
        due += TICK;
        thread::sleep(due.saturating_duration_since(Instant::now()));
    }
    Ok(())
}

fn burn() {
    let end = cpu_time(CLOCK_THREAD_CPUTIME_ID) + TICK / 10;
    while cpu_time(CLOCK_THREAD_CPUTIME_ID) < end {
        for i in 0..100_000 {
            black_box(i);
        }
    }
}

fn cpu_time(clock: libc::clockid_t) -> Duration {
    let mut time = libc::timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    // SAFETY: The pointer is valid for the duration of the call.
    unsafe { libc::clock_gettime(clock, &mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}
