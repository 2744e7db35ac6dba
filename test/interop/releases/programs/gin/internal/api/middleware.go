package api

import (
	"compress/gzip"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"net/http"
	"sync"

	"github.com/gin-gonic/gin"
	"github.com/grafana/pyroscope-go"
)

func labelEndpoint() gin.HandlerFunc {
	return func(c *gin.Context) {
		labels := pyroscope.Labels("endpoint", c.FullPath())
		pyroscope.TagWrapper(c.Request.Context(), labels, func(context.Context) { c.Next() })
	}
}

func authenticate() gin.HandlerFunc {
	known := hashKey("public-key")
	return func(c *gin.Context) {
		if subtle.ConstantTimeCompare(hashKey(c.GetHeader("X-Api-Key")), known) != 1 {
			c.AbortWithStatus(http.StatusUnauthorized)
		}
	}
}

func hashKey(key string) []byte {
	hash, _ := pbkdf2.Key(sha256.New, key, []byte("transit-api-keys"), 1000, 32)
	return hash
}

var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

func respond(c *gin.Context, body any) {
	c.Header("Content-Type", "application/json")
	c.Header("Content-Encoding", "gzip")
	writer := compressors.Get().(*gzip.Writer)
	defer compressors.Put(writer)
	writer.Reset(c.Writer)
	defer writer.Close()
	if err := json.NewEncoder(writer).Encode(body); err != nil {
		_ = c.Error(err)
	}
}
