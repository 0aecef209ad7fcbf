// A key-value store on hashicorp/raft. The leader serves GET and PUT of /kv/KEY, and followers redirect to it.
//
// splitbrain sets NAME, ADDRESS, FIRST and SERVERS. The experiment sets MAX_RPCS_IN_FLIGHT.
package main

import (
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	raftPort = ":7000"
	httpPort = ":8000"
	timeout  = 10 * time.Second
)

type server struct {
	node  *raft.Raft
	state *store
}

func main() {
	state := &store{values: map[string]string{}}
	s := server{startRaft(state), state}
	http.HandleFunc("GET /kv/{key}", s.atLeader(s.get))
	http.HandleFunc("PUT /kv/{key}", s.atLeader(s.put))
	http.HandleFunc("GET /status", s.status)
	http.HandleFunc("GET /ready", s.ready)
	log.Fatal(http.ListenAndServe(os.Getenv("ADDRESS")+httpPort, nil))
}

// startRaft starts a node with its files in the working directory.
func startRaft(state *store) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(os.Getenv("NAME")), "INFO"
	database := must(boltdb.NewBoltStore("raft.db"))
	snapshots := must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := must(raft.NewTCPTransportWithConfig(os.Getenv("ADDRESS")+raftPort, nil, &raft.NetworkTransportConfig{
		MaxPool:         3,
		MaxRPCsInFlight: must(strconv.Atoi(os.Getenv("MAX_RPCS_IN_FLIGHT"))),
		Timeout:         timeout,
	}))
	node := must(raft.NewRaft(config, state, database, database, snapshots, transport))
	// The other servers learn the members from the first, so it wins the first election.
	if os.Getenv("ADDRESS") == os.Getenv("FIRST") {
		if err := node.BootstrapCluster(members()).Error(); err != nil && err != raft.ErrCantBootstrap {
			log.Fatal(err)
		}
	}
	return node
}

func members() raft.Configuration {
	var servers []raft.Server
	for _, name := range strings.Fields(os.Getenv("SERVERS")) {
		address := must(net.ResolveTCPAddr("tcp", name+raftPort)).String()
		servers = append(servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(address)})
	}
	return raft.Configuration{Servers: servers}
}

// atLeader serves a request if this server leads, and redirects it otherwise.
func (s server) atLeader(serve func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch _, leader := s.node.LeaderWithID(); string(leader) {
		case "":
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		case os.Getenv("NAME"):
			if err := serve(w, r); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		default:
			http.Redirect(w, r, "http://"+string(leader)+httpPort+r.URL.RequestURI(), http.StatusTemporaryRedirect)
		}
	}
}

// get is linearizable: the barrier commits only under a current leader, and waits until earlier writes are applied.
func (s server) get(w http.ResponseWriter, r *http.Request) error {
	if err := s.node.Barrier(timeout).Error(); err != nil {
		return err
	}
	_, err := io.WriteString(w, s.state.get(r.PathValue("key")))
	return err
}

func (s server) put(_ http.ResponseWriter, r *http.Request) error {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	return s.node.Apply(must(json.Marshal(write{r.PathValue("key"), string(value)})), timeout).Error()
}

// status replies like {"state": "Leader", "term": "2", ...}.
func (s server) status(w http.ResponseWriter, _ *http.Request) {
	json.NewEncoder(w).Encode(s.node.Stats())
}

func (s server) ready(w http.ResponseWriter, _ *http.Request) {
	if _, leader := s.node.LeaderWithID(); leader == "" {
		http.Error(w, "no leader", http.StatusServiceUnavailable)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
