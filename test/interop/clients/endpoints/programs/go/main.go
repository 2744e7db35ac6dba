// This program serves one request, which computes and waits in several ways for a second each.
package main

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/grafana/pyroscope-go"
)

func labelEndpoints(mux *http.ServeMux) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, route := mux.Handler(r)
		pyroscope.TagWrapper(r.Context(), pyroscope.Labels("endpoint", route), func(ctx context.Context) {
			mux.ServeHTTP(w, r.WithContext(ctx))
		})
	}
}

func main() {
	config := pyroscope.Config{
		ApplicationName:   os.Getenv("SERVICE"),
		ServerAddress:     os.Getenv("SERVER_URL"),
		BasicAuthUser:     os.Getenv("PYROSCOPE_BASIC_AUTH_USER"),
		BasicAuthPassword: os.Getenv("PYROSCOPE_BASIC_AUTH_PASSWORD"),
		UploadRate:        time.Hour,
	}
	runtime.SetBlockProfileRate(10_000) // Waits of 10 µs or more are always recorded.
	config.ProfileTypes = append(pyroscope.DefaultProfileTypes,
		pyroscope.ProfileGoroutines, pyroscope.ProfileBlockCount, pyroscope.ProfileBlockDuration)
	profiler := must(pyroscope.Start(config))

	mux := http.NewServeMux()
	mux.HandleFunc("/export", func(http.ResponseWriter, *http.Request) {
		var child sync.WaitGroup
		child.Go(burn)
		child.Wait()
		// These two are still waiting when the only snapshot of the goroutines is taken.
		go sleep(time.Hour)
		go readSocket(time.Hour)
		sleep(time.Second)
		readSocket(time.Second)
		readChannel()
		lock()
	})
	must(http.Get(httptest.NewServer(labelEndpoints(mux)).URL + "/export"))
	profiler.Flush(true)
}

func burn() {
	var usage syscall.Rusage
	for usage.Utime.Nano()+usage.Stime.Nano() < 1e9 {
		syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	}
}

func sleep(duration time.Duration) {
	time.Sleep(duration)
}

func readSocket(duration time.Duration) {
	socket := must(net.ListenPacket("udp", "127.0.0.1:0"))
	socket.SetDeadline(time.Now().Add(duration))
	socket.ReadFrom(make([]byte, 1))
}

func readChannel() {
	<-time.After(time.Second)
}

func lock() {
	var mutex sync.Mutex
	mutex.Lock()
	time.AfterFunc(time.Second, mutex.Unlock)
	mutex.Lock()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
