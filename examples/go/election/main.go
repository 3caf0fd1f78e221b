// Takes part in an election until standard input ends. One participant at a time is the leader.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"examples/internal/example"
	"github.com/go-zookeeper/zk"
)

func main() {
	stateChanged := make(chan struct{}, 1)
	conn := example.Connect("NAME", func(event zk.Event) {
		select {
		case stateChanged <- struct{}{}:
		default:
		}
	})
	defer conn.Close()
	name := os.Args[2]
	fmt.Println(name, "is a candidate")
	go campaign(conn, name, stateChanged)
	example.AwaitEndOfInput()
}

func campaign(conn *zk.Conn, name string, stateChanged <-chan struct{}) {
	var znode string
	for {
		var err error
		if znode == "" {
			znode, err = example.Enqueue(conn, "/examples/go/election")
		}
		if err == nil {
			err = example.AwaitFirst(conn, znode)
		}
		if err != nil {
			if errors.Is(err, zk.ErrNoNode) {
				znode = "" // The session has expired, so queue up again.
			}
			log.Println("retrying after:", err)
			time.Sleep(time.Second)
			continue
		}
		// A leader that loses its connection must stop working, since its session may expire.
		session := conn.SessionID()
		fmt.Println(name, "is the leader")
		for conn.State() == zk.StateHasSession && conn.SessionID() == session {
			<-stateChanged
		}
		fmt.Println(name, "is no longer the leader")
	}
}
