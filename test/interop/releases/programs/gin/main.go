// Transit answers questions about the stops and vehicles of a city's public transport.
package main

import (
	"log"
	"os"
	"runtime"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/grafana/pyroscope-go"

	"example.com/transit/internal/api"
	"example.com/transit/internal/network"
)

func main() {
	runtime.SetMutexProfileFraction(5)
	runtime.SetBlockProfileRate(5)
	_, err := pyroscope.Start(pyroscope.Config{
		ApplicationName: "transit",
		ServerAddress:   os.Getenv("PYROSCOPE_SERVER_ADDRESS"),
		Tags:            map[string]string{"pod": os.Getenv("POD")},
		UploadRate:      10 * time.Second,
		ProfileTypes: append(pyroscope.DefaultProfileTypes,
			pyroscope.ProfileGoroutines,
			pyroscope.ProfileMutexCount, pyroscope.ProfileMutexDuration,
			pyroscope.ProfileBlockCount, pyroscope.ProfileBlockDuration,
		),
	})
	if err != nil {
		log.Fatal(err)
	}
	gin.SetMode(gin.ReleaseMode)
	log.Fatal(api.NewRouter(network.Generate()).Run("127.0.0.1:" + os.Getenv("PORT")))
}
