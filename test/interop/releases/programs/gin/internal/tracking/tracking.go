// Package tracking follows vehicles through the network.
package tracking

import (
	"math"
	"slices"
	"sort"
	"sync"

	"example.com/transit/internal/network"
)

const earthRadiusMeters = 6_371_000

type Position struct {
	Vehicle string  `json:"vehicle" binding:"required"`
	Lat     float64 `json:"lat" binding:"latitude"`
	Lon     float64 `json:"lon" binding:"longitude"`
}

type Tracker struct {
	byLatitude []network.Stop
	mutex      sync.Mutex
	batches    [][]Position
}

func NewTracker(city *network.Network) *Tracker {
	stops := slices.Clone(city.Stops)
	sort.Slice(stops, func(i, j int) bool { return stops[i].Lat < stops[j].Lat })
	return &Tracker{byLatitude: stops}
}

// Update returns the name of the nearest stop for each vehicle.
func (t *Tracker) Update(positions []Position) map[string]string {
	nearest := make(map[string]string, len(positions))
	for _, position := range positions {
		nearest[position.Vehicle] = t.snap(position)
	}
	t.archive(positions)
	return nearest
}

func (t *Tracker) snap(p Position) (name string) {
	const band, radians = 0.005, math.Pi / 180
	stops, best := t.byLatitude, math.Inf(1)
	first := sort.Search(len(stops), func(i int) bool { return stops[i].Lat >= p.Lat-band })
	for i := first; i < len(stops) && stops[i].Lat <= p.Lat+band; i++ {
		north, east := math.Sin((stops[i].Lat-p.Lat)*radians/2), math.Sin((stops[i].Lon-p.Lon)*radians/2)
		chord := north*north + math.Cos(p.Lat*radians)*math.Cos(stops[i].Lat*radians)*east*east
		if meters := 2 * earthRadiusMeters * math.Asin(math.Sqrt(chord)); meters < best {
			name, best = stops[i].Name, meters
		}
	}
	return name
}

func (t *Tracker) archive(positions []Position) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	batch := append(make([]Position, 0, 1024), positions...)
	t.batches = append(t.batches, batch)
	t.batches = t.batches[max(0, len(t.batches)-20):]
}
