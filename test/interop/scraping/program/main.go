// This program allocates known amounts, and knows nothing of Hearth.
//
//	allocator ADDRESS
//
// GET /allocate?count=N allocates N blocks in main.onRequest. In addition, main.steadily allocates
// one block every 20 ms, and GET /steady says how many it has allocated so far. After GET /spin,
// the program keeps one core busy, and GET /cpu says how many nanoseconds of CPU time it has used.
package main

import (
	"fmt"
	"log"
	"net/http"
	_ "net/http/pprof"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

type block [4096]byte

var (
	last        atomic.Pointer[block]
	steadyCount atomic.Int64
	// Go charges a function for what the collector allocates on its stack, so the two take turns.
	collector sync.Mutex
)

//go:noinline
func onRequest(count int) {
	for range count {
		last.Store(new(block))
	}
}

//go:noinline
func steadily() {
	last.Store(new(block))
}

func main() {
	// The profile then has every allocation instead of a sample.
	runtime.MemProfileRate = 1
	debug.SetGCPercent(-1)
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			steadyCount.Add(1)
			collector.Lock()
			steadily()
			collector.Unlock()
		}
	}()
	http.HandleFunc("/allocate", func(_ http.ResponseWriter, r *http.Request) {
		count, _ := strconv.Atoi(r.FormValue("count"))
		collector.Lock()
		defer collector.Unlock()
		onRequest(count)
	})
	http.HandleFunc("/steady", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, steadyCount.Load())
	})
	http.HandleFunc("/spin", func(http.ResponseWriter, *http.Request) {
		go func() {
			for {
			}
		}()
	})
	http.HandleFunc("/cpu", func(w http.ResponseWriter, _ *http.Request) {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
		fmt.Fprint(w, usage.Utime.Nano()+usage.Stime.Nano())
	})
	log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Go publishes allocations only after a garbage collection.
		if r.URL.Path == "/debug/pprof/allocs" {
			collector.Lock()
			runtime.GC()
			collector.Unlock()
		}
		http.DefaultServeMux.ServeHTTP(w, r)
	})))
}
