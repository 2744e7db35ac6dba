// Package network describes the stops and lines.
package network

import (
	"fmt"
	"math/rand/v2"
)

const (
	gridSize  = 90
	lineCount = 700
	lineStops = 40
)

type Stop struct {
	ID    int     `json:"id"`
	Name  string  `json:"name"`
	Lat   float64 `json:"lat"`
	Lon   float64 `json:"lon"`
	Links []Link  `json:"-"`
}

// A Link is the ride on one line from a stop to the next.
type Link struct {
	To, Seconds, Headway int
	Line                 string
}

type Network struct {
	Stops []Stop
}

var (
	streets = []string{"Linden", "Mühlen", "Schloß", "Hafen", "Kirch", "Rosen", "Brücken", "Garten"}
	places  = []string{"straße", "platz", "allee", "weg", "tor", "ufer"}
)

// Generate builds the same imaginary city every time.
func Generate() *Network {
	random := rand.New(rand.NewPCG(1, 2))
	stops := make([]Stop, gridSize*gridSize)
	for id := range stops {
		stops[id] = Stop{
			ID:   id,
			Name: fmt.Sprintf("%s%s %d", streets[random.IntN(8)], places[random.IntN(6)], id%97),
			Lat:  52.4 + float64(id/gridSize)*0.002 + random.Float64()*0.001,
			Lon:  13.2 + float64(id%gridSize)*0.003 + random.Float64()*0.001,
		}
	}
	for line := range lineCount {
		at, name := random.IntN(len(stops)), fmt.Sprintf("M%d", line)
		for range lineStops {
			next := (at + []int{1, gridSize, gridSize + 1}[random.IntN(3)]) % len(stops)
			seconds, headway := 60+random.IntN(120), 300+60*(line%10)
			stops[at].Links = append(stops[at].Links, Link{next, seconds, headway, name})
			stops[next].Links = append(stops[next].Links, Link{at, seconds, headway, name})
			at = next
		}
	}
	return &Network{Stops: stops}
}
