// Package search finds stops by name.
package search

import (
	"cmp"
	"slices"
	"strings"

	"example.com/transit/internal/network"
)

const maxCandidates = 1900

var umlauts = strings.NewReplacer("ä", "a", "ö", "o", "ü", "u", "ß", "ss")

type Index struct {
	city *network.Network
}

type match struct {
	stop   *network.Stop
	offset int
}

func NewIndex(city *network.Network) *Index {
	return &Index{city: city}
}

func (index *Index) Find(query string) []*network.Stop {
	matches := index.scan(fold(query))
	slices.SortStableFunc(matches, func(a, b match) int {
		return cmp.Or(a.offset-b.offset, strings.Compare(a.stop.Name, b.stop.Name))
	})
	stops := distinct(matches[:min(len(matches), maxCandidates)])
	return stops[:min(len(stops), 25)]
}

func (index *Index) scan(query string) (matches []match) {
	for i := range index.city.Stops {
		stop := &index.city.Stops[i]
		if offset := strings.Index(fold(stop.Name), query); offset >= 0 {
			matches = append(matches, match{stop, offset})
		}
	}
	return matches
}

func fold(name string) string {
	return umlauts.Replace(strings.ToLower(name))
}

// distinct keeps one stop of each name.
func distinct(matches []match) (stops []*network.Stop) {
	seen := map[string]bool{}
	for _, m := range matches {
		if !seen[m.stop.Name] {
			seen[m.stop.Name] = true
			stops = append(stops, m.stop)
		}
	}
	return stops
}
