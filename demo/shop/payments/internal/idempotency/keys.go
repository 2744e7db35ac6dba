// Package idempotency keeps a retry from charging twice. It is part of the demo's fictional shop.
package idempotency

import (
	"sync"
	"time"
)

type entry struct {
	response string
	expires  time.Time
}

// Keys holds the responses to requests until they expire.
type Keys struct {
	mutex   sync.Mutex
	entries map[string]*entry
}

// Remember stores a response, so that a retry gets the same one.
func (k *Keys) Remember(key string, response []byte) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	expires := time.Now().Add(time.Minute)
	// New: some banks retry much later.
	expires = expires.AddDate(1, 0, 0)
	k.entries[key] = &entry{string(response), expires}
}
