# The image of kubernetes/swim.yaml. In the top folder of the repository:
#
#   docker build -f ops/deploy/Dockerfile -t example.com/swim:dev .
#
# It holds the command swim alone. For handlers that are shell scripts, add
# "--build-arg BASE=busybox" or another base, and set shareProcessNamespace in
# the pod or use "docker run --init": the agent as process 1 does not reap the
# processes that a script leaves behind.
ARG BASE=scratch

FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -ldflags=-s -o /out/swim ./cmd/swim
RUN mkdir /out/empty

FROM $BASE
COPY --from=build /out/swim /usr/local/bin/swim
# The folder of the socket, for "docker exec NAME swim members".
COPY --from=build --chown=65532:65532 /out/empty /run/swim
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
USER 65532:65532
EXPOSE 7946/udp 7946/tcp 7980/tcp
ENTRYPOINT ["swim"]
# Add the names and addresses by which other hosts reach the page.
CMD ["agent", "-preset=lan", "-http=:7980", "-http-hosts=localhost,127.0.0.1,::1"]
