//go:build ignore

// A broadcast node: it sends each new value to its neighbours at once, and again until they acknowledge it.
//
// With --mistake it gives up after three attempts, so it survives only short partitions.
//
// The first line lets it share a folder with other programs. Name this file to build it.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"sync"
	"time"
)

const retryInterval = 500 * time.Millisecond

var mistake = flag.Bool("mistake", false, "give up after three attempts")

type Request struct {
	Src  string
	Body struct {
		Type     string
		MsgID    int    `json:"msg_id"`
		NodeID   string `json:"node_id"`
		Topology map[string][]string
		Message  int
	}
}

type Fields map[string]any

// A Delivery is one value on its way to one neighbour.
type Delivery struct {
	neighbour string
	value     int
}

type Node struct {
	sync.Mutex // retries run in goroutines of their own
	name       string
	neighbours []string
	values     []int
	known      map[int]bool
	pending    map[Delivery]bool // not yet acknowledged
}

func (n *Node) send(dest string, body Fields) {
	if err := json.NewEncoder(os.Stdout).Encode(Fields{"src": n.name, "dest": dest, "body": body}); err != nil {
		log.Fatal(err)
	}
}

func (n *Node) reply(request Request, body Fields) {
	body["type"], body["in_reply_to"] = request.Body.Type+"_ok", request.Body.MsgID
	n.send(request.Src, body)
}

func (n *Node) handle(request Request) {
	n.Lock()
	defer n.Unlock()
	switch body := request.Body; body.Type {
	case "init":
		n.name = body.NodeID
		n.reply(request, Fields{})
	case "topology":
		n.neighbours = body.Topology[n.name]
		n.reply(request, Fields{})
	case "broadcast":
		n.learn(body.Message, request.Src)
		n.reply(request, Fields{})
	case "read":
		n.reply(request, Fields{"messages": n.values})
	case "gossip":
		n.learn(body.Message, request.Src)
		n.send(request.Src, Fields{"type": "ack", "message": body.Message})
	case "ack":
		delete(n.pending, Delivery{request.Src, body.Message})
	}
}

// learn passes on only a new value. Otherwise it would circle forever.
func (n *Node) learn(value int, src string) {
	if n.known[value] {
		return
	}
	n.known[value] = true
	n.values = append(n.values, value)
	for _, neighbour := range n.neighbours {
		if neighbour != src {
			delivery := Delivery{neighbour, value}
			n.pending[delivery] = true
			n.deliver(delivery, 1)
		}
	}
}

// deliver sends a value, and schedules the next attempt.
func (n *Node) deliver(delivery Delivery, attempt int) {
	n.send(delivery.neighbour, Fields{"type": "gossip", "message": delivery.value})
	if *mistake && attempt == 3 {
		return // a partition can outlast any number of attempts
	}
	time.AfterFunc(retryInterval, func() {
		n.Lock()
		defer n.Unlock()
		if n.pending[delivery] {
			n.deliver(delivery, attempt+1)
		}
	})
}

func main() {
	flag.Parse()
	node := Node{values: []int{}, known: map[int]bool{}, pending: map[Delivery]bool{}}
	input := json.NewDecoder(os.Stdin)
	for {
		var request Request
		if err := input.Decode(&request); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		node.handle(request)
	}
}
