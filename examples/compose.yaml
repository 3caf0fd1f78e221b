# Three members in containers. Build and load the image first:
#
#   images/build && docker load -i images/target/ensemble-server.tar
#   docker compose -f examples/compose.yaml up
#
# Clients on this machine connect to 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183.
services:
  zoo1: &member
    image: ensemble-server:0.3.0
    environment: &environment
      ZOO_MY_ID: 1
      ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
    volumes: [zoo1:/data]
    ports: ["127.0.0.1:2181:2181"]
    healthcheck:
      test: [CMD, /opt/ensemble/bin/ensemble-server, status]
  zoo2:
    <<: *member
    environment: {<<: *environment, ZOO_MY_ID: 2}
    volumes: [zoo2:/data]
    ports: ["127.0.0.1:2182:2181"]
  zoo3:
    <<: *member
    environment: {<<: *environment, ZOO_MY_ID: 3}
    volumes: [zoo3:/data]
    ports: ["127.0.0.1:2183:2181"]
volumes: {zoo1: {}, zoo2: {}, zoo3: {}}
