package main

import (
	"cmp"
	"encoding/json"
	"log"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/grafana/pyroscope-go"
)

const (
	tick        = 500 * time.Millisecond
	objectBytes = 256
)

var (
	held             [1 << 20]*[objectBytes]byte
	garbage          []byte
	waitNanos, waits atomic.Int64
)

func main() {
	seconds, _ := strconv.Atoi(os.Getenv("RUN_SECONDS"))
	// The held objects are sampled only once, so the default rate could be off for the whole run.
	runtime.MemProfileRate = 64 << 10
	runtime.SetMutexProfileFraction(5)
	runtime.SetBlockProfileRate(5)
	// Go reports allocations up to its last collection, so we collect as often as a busy service.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(10)
	}
	config := pyroscope.Config{
		ApplicationName:   os.Getenv("SERVICE"),
		ServerAddress:     os.Getenv("SERVER_URL"),
		BasicAuthUser:     os.Getenv("PYROSCOPE_BASIC_AUTH_USER"),
		BasicAuthPassword: os.Getenv("PYROSCOPE_BASIC_AUTH_PASSWORD"),
		ProfileTypes: append(pyroscope.DefaultProfileTypes, pyroscope.ProfileGoroutines,
			pyroscope.ProfileMutexCount, pyroscope.ProfileMutexDuration,
			pyroscope.ProfileBlockCount, pyroscope.ProfileBlockDuration),
	}
	if err := json.Unmarshal([]byte(cmp.Or(os.Getenv("OPTIONS"), "{}")), &config); err != nil {
		log.Fatal(err)
	}
	profiler, err := pyroscope.Start(config)
	if err != nil {
		log.Fatal(err)
	}
	defer profiler.Stop()
	go func() {
		interval, _ := time.ParseDuration(os.Getenv("FLUSH_INTERVAL"))
		for range time.Tick(interval) {
			profiler.Flush(true)
		}
	}()
	objectsPerTick, _ := strconv.Atoi(cmp.Or(os.Getenv("OBJECTS_PER_TICK"), "65536"))
	for i := range held {
		held[i] = new([objectBytes]byte)
	}
	for range 5000 {
		go time.Sleep(time.Hour)
	}
	start, memory := time.Now(), new(runtime.MemStats)
	for next := start; time.Since(start).Seconds() < float64(seconds); next = next.Add(tick) {
		time.Sleep(time.Until(next))
		for end := cpuTime() + tick/20; cpuTime() < end; {
			for range 100_000 {
			}
		}
		for range objectsPerTick {
			garbage = make([]byte, objectBytes)
		}
		contend()
		runtime.ReadMemStats(memory)
		json.NewEncoder(os.Stdout).Encode(map[string]any{
			"pid": os.Getpid(), "unixMs": time.Now().UnixMilli(), "cpuNanos": cpuTime(),
			"allocatedObjects": memory.Mallocs, "allocatedBytes": memory.TotalAlloc,
			"heldObjects": len(held), "heldBytes": len(held) * objectBytes,
			"goroutines": runtime.NumGoroutine(), "waitNanos": waitNanos.Load(), "waits": waits.Load(),
		})
	}
}

// The SDK's own goroutines block too, so we need enough waiters to outweigh them.
func contend() {
	locks := make([]sync.Mutex, 400)
	for i := range locks {
		locks[i].Lock()
		go func() {
			start := time.Now()
			locks[i].Lock()
			waitNanos.Add(int64(time.Since(start)))
			waits.Add(1)
		}()
	}
	time.Sleep(tick / 2)
	for i := range locks {
		locks[i].Unlock()
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
