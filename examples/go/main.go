// This tiny shop sends its profiles to Hearth. Every version after 1.0.0 has a performance bug.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/grafana/pyroscope-go"
)

var version = cmp.Or(os.Getenv("APP_VERSION"), "1.0.0")

func main() {
	orderCount, err := strconv.Atoi(cmp.Or(os.Getenv("ORDERS"), "1000"))
	if err != nil {
		log.Fatalf("ORDERS must be a number: %v", err)
	}

	profiler, err := pyroscope.Start(pyroscope.Config{
		ApplicationName: "shop-go",
		ServerAddress:   cmp.Or(os.Getenv("PYROSCOPE_SERVER_ADDRESS"), "http://localhost:4040"),
		// A server with authentication needs a token as the password, and any user name.
		BasicAuthUser:     os.Getenv("PYROSCOPE_BASIC_AUTH_USER"),
		BasicAuthPassword: os.Getenv("PYROSCOPE_BASIC_AUTH_PASSWORD"),
		// Hearth recognizes releases by this label.
		Tags: map[string]string{"version": version},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer profiler.Stop()
	// Upload the last seconds too, and wait until they have arrived.
	defer profiler.Flush(true)

	shop := newShop()
	start := cpuTime()
	for order := range orderCount {
		// This label applies only to the CPU samples that are taken during the call.
		labels := pyroscope.Labels("channel", []string{"web", "app"}[order%2])
		pyroscope.TagWrapper(context.Background(), labels, func(context.Context) {
			shop.handleOrder()
		})
		time.Sleep(50 * time.Millisecond)
	}
	fmt.Printf("%d orders used %d ms of CPU time\n", orderCount, (cpuTime() - start).Milliseconds())
}

type product struct {
	name  string
	cents int
}

type shop struct {
	catalog []product
	prices  map[string]int
}

func newShop() *shop {
	s := &shop{prices: map[string]int{}}
	for i := range 50_000 {
		p := product{name: fmt.Sprintf("product-%05d", i), cents: i * 7919 % 10_000}
		s.catalog = append(s.catalog, p)
		s.prices[p.name] = p.cents
	}
	return s
}

func (s *shop) handleOrder() {
	cart := s.catalog[len(s.catalog)-100:]
	total := s.priceCart(cart)
	s.recommend(total / len(cart))
	renderReceipt(total)
}

func (s *shop) priceCart(cart []product) (total int) {
	for _, item := range cart {
		if version == "1.0.0" {
			total += s.prices[item.name]
		} else {
			total += s.scanForPrice(item.name)
		}
	}
	return total
}

// scanForPrice is the bug: it searches the whole catalog instead of using the map.
func (s *shop) scanForPrice(name string) int {
	index := slices.IndexFunc(s.catalog, func(p product) bool { return p.name == name })
	return s.catalog[index].cents
}

// recommend returns the products whose prices are closest to the given one.
func (s *shop) recommend(cents int) []product {
	distance := func(p product) int { return max(p.cents-cents, cents-p.cents) }
	ranked := slices.Clone(s.catalog)
	slices.SortFunc(ranked, func(a, b product) int { return distance(a) - distance(b) })
	return ranked[:5]
}

// renderReceipt reserves far more memory than it needs, which shows in the allocation profile.
func renderReceipt(total int) []byte {
	return fmt.Appendf(make([]byte, 0, 1<<20), "Total: %d cents", total)
}

// cpuTime lets you compare the flame graph with what the operating system has counted.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
