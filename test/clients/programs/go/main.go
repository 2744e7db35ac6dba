package main

import (
	"context"
	"log"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/grafana/pyroscope-go"
)

func main() {
	profiler, err := pyroscope.Start(pyroscope.Config{
		ApplicationName: os.Getenv("SERVICE"),
		ServerAddress:   os.Getenv("SERVER_URL"),
		Tags:            map[string]string{"region": "eu"},
		Logger:          pyroscope.StandardLogger,
	})
	check(err)
	pyroscope.TagWrapper(context.Background(), pyroscope.Labels("task", "checkout"), func(context.Context) {
		burn()
	})
	allocate()
	// Allocations appear in the heap profile only after a garbage collection.
	runtime.GC()
	profiler.Flush(true)
	check(profiler.Stop())
}

var sink []byte

func allocate() {
	for range 65_536 {
		sink = make([]byte, 4096)
	}
}

var state uint64 = 1

func burn() {
	for end := cpuTime() + 3*time.Second; cpuTime() < end; {
		for range 5_000_000 {
			state = state*31 + state>>7
		}
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
