package memberlist

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
)

func ExampleMemberlist_StatusHandler() {
	config := DefaultLocalConfig()
	config.BindAddr, config.BindPort, config.LogOutput = "127.0.0.1", 0, io.Discard
	list, err := Create(config)
	if err != nil {
		log.Fatal(err)
	}
	defer list.Shutdown()

	// With the type assertion, the program also compiles without the replace line.
	mux := http.NewServeMux()
	if s, ok := any(list).(interface{ StatusHandler() http.Handler }); ok {
		mux.Handle("/cluster/", s.StatusHandler())
	}

	response := httptest.NewRecorder()
	mux.ServeHTTP(response, httptest.NewRequest("GET", "/cluster/livez", nil))
	fmt.Println(response.Code)
	// Output: 200
}
