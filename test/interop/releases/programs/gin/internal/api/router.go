// Package api serves the HTTP endpoints.
package api

import (
	"net/http"
	"strconv"

	"github.com/gin-gonic/gin"

	"example.com/transit/internal/board"
	"example.com/transit/internal/network"
	"example.com/transit/internal/routing"
	"example.com/transit/internal/search"
	"example.com/transit/internal/tracking"
)

func NewRouter(city *network.Network) *gin.Engine {
	index, tracker := search.NewIndex(city), tracking.NewTracker(city)
	stop := func(id string) *network.Stop {
		n, _ := strconv.ParseUint(id, 10, 31)
		return &city.Stops[int(n)%len(city.Stops)]
	}

	router := gin.New()
	router.Use(gin.Recovery(), labelEndpoint(), authenticate())
	router.GET("/stops", func(c *gin.Context) {
		respond(c, index.Find(c.Query("q")))
	})
	router.GET("/stops/:id/departures", func(c *gin.Context) {
		respond(c, board.Departures(city, stop(c.Param("id"))))
	})
	router.GET("/journeys", func(c *gin.Context) {
		respond(c, routing.Plan(city, stop(c.Query("from")), stop(c.Query("to"))))
	})
	router.POST("/positions", func(c *gin.Context) {
		var positions []tracking.Position
		if err := c.ShouldBindJSON(&positions); err != nil {
			c.JSON(http.StatusBadRequest, gin.H{"error": err.Error()})
			return
		}
		respond(c, tracker.Update(positions))
	})
	return router
}
