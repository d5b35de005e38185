package status_test

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/query"
)

func ExampleNew() {
	cfg, mux := swim.Config{Bind: "127.0.0.1:0"}, http.NewServeMux()

	queries := query.New(nil)
	cfg.Delegate = queries.Delegate()
	node, err := swim.Start(cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	s := status.New(node, queries, status.Options{Prefix: "/swim"})
	mux.Handle("/swim/", s.Handler())

	server := httptest.NewServer(mux)
	defer server.Close()

	response, err := http.Get(server.URL + "/swim/readyz")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	fmt.Printf("%s: %s", response.Status, body)
	// Output: 200 OK: ready
}

// With the socket, "swim doctor -socket PATH" examines the cluster of this program.
func ExampleStatus_Listen() {
	folder, err := os.MkdirTemp("", "swim")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	cfg, path := swim.Config{Bind: "127.0.0.1:0"}, filepath.Join(folder, "swim.sock")

	queries := query.New(nil)
	cfg.Delegate = queries.Delegate()
	node, err := swim.Start(cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	socket, err := status.New(node, queries, status.Options{}).Listen(path)
	if err != nil {
		log.Fatal(err)
	}
	defer socket.Close()

	conn, err := net.Dial("unix", path)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	fmt.Println("the socket accepts clients")
	// Output: the socket accepts clients
}
