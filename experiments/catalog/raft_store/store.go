package main

import (
	"encoding/json"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// A write is an entry of the log.
type write struct{ Key, Value string }

// A store is the state machine that Raft replicates.
type store struct {
	mutex  sync.Mutex
	values map[string]string
}

func (s *store) get(key string) string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.values[key]
}

func (s *store) Apply(entry *raft.Log) any {
	var command write
	if err := json.Unmarshal(entry.Data, &command); err != nil {
		panic(err) // Skipping an entry would let the replicas diverge.
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.values[command.Key] = command.Value
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(source io.ReadCloser) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	clear(s.values)
	return json.NewDecoder(source).Decode(&s.values)
}

// A snapshot is the JSON of a store's values.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}
