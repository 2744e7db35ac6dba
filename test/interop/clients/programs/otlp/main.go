// This program profiles itself and exports the result. Its argument is "grpc", "http" or "file".
package main

import (
	"bytes"
	"context"
	"io"
	"log"
	"net/http"
	"os"
	"runtime/pprof"
	"strings"
	"syscall"
	"time"

	"github.com/google/pprof/profile"
	collector "go.opentelemetry.io/proto/otlp/collector/profiles/v1development"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

type (
	exportRequest  = collector.ExportProfilesServiceRequest
	exportResponse = collector.ExportProfilesServiceResponse
)

var authorization = "Bearer " + os.Getenv("PYROSCOPE_BASIC_AUTH_PASSWORD")

func main() {
	var recording bytes.Buffer
	check(pprof.StartCPUProfile(&recording))
	burn()
	pprof.StopCPUProfile()
	if os.Args[1] == "file" {
		check(os.WriteFile("cpu.pb.gz", recording.Bytes(), 0o644))
		return
	}
	recorded, err := profile.Parse(&recording)
	check(err)

	export := exportOverHTTP
	if os.Args[1] == "grpc" {
		export = exportOverGRPC
	}
	response := export(os.Getenv("SERVER_URL"), buildRequest(recorded, os.Getenv("SERVICE")))
	if response.GetPartialSuccess().GetRejectedProfiles() > 0 {
		log.Fatal(response)
	}
}

func exportOverGRPC(url string, request *exportRequest) *exportResponse {
	security := insecure.NewCredentials()
	address, isSecure := strings.CutPrefix(strings.TrimPrefix(url, "http://"), "https://")
	if isSecure {
		security = credentials.NewTLS(nil)
	}
	connection, err := grpc.NewClient(address, grpc.WithTransportCredentials(security))
	check(err)
	defer connection.Close()
	client := collector.NewProfilesServiceClient(connection)
	call := metadata.AppendToOutgoingContext(context.Background(), "authorization", authorization)
	response, err := client.Export(call, request, grpc.UseCompressor(gzip.Name))
	check(err)
	return response
}

func exportOverHTTP(url string, request *exportRequest) *exportResponse {
	body, err := proto.Marshal(request)
	check(err)
	post, err := http.NewRequest("POST", url+"/v1development/profiles", bytes.NewReader(body))
	check(err)
	post.Header.Set("Content-Type", "application/x-protobuf")
	post.Header.Set("Authorization", authorization)
	answer, err := http.DefaultClient.Do(post)
	check(err)
	defer answer.Body.Close()
	body, err = io.ReadAll(answer.Body)
	check(err)
	if answer.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", answer.Status, body)
	}
	var response exportResponse
	check(proto.Unmarshal(body, &response))
	return &response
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
