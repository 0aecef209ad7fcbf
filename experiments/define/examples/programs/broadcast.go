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
	sync.Mutex // retries run in a goroutine of their own
	name       string
	neighbours []string
	values     []int
	known      map[int]bool
	attempts   map[Delivery]int // of those that are not acknowledged yet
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
		delete(n.attempts, Delivery{request.Src, body.Message})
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
			n.deliver(Delivery{neighbour, value})
		}
	}
}

func (n *Node) deliver(delivery Delivery) {
	n.send(delivery.neighbour, Fields{"type": "gossip", "message": delivery.value})
	n.attempts[delivery]++
	if *mistake && n.attempts[delivery] == 3 {
		delete(n.attempts, delivery) // a partition can outlast any number of attempts
	}
}

func (n *Node) retryForever() {
	for range time.Tick(retryInterval) {
		n.Lock()
		for delivery := range n.attempts {
			n.deliver(delivery)
		}
		n.Unlock()
	}
}

func main() {
	flag.Parse()
	node := Node{values: []int{}, known: map[int]bool{}, attempts: map[Delivery]int{}}
	go node.retryForever()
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
