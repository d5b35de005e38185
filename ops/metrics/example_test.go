package metrics_test

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/metrics"
)

func ExampleHandler() {
	node, err := swim.Start(swim.Config{Bind: "127.0.0.1:0"})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	mux := http.NewServeMux()
	mux.Handle("/metrics", metrics.Handler(node))

	response := httptest.NewRecorder()
	mux.ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(response.Body.String()) {
		if strings.HasPrefix(line, `swim_members{state="alive"}`) {
			fmt.Print(line)
		}
	}
	// Output: swim_members{state="alive"} 1
}
