tenure_library(http
  SOURCES accept_header.cc client.cc connection.cc event_lines.cc json.cc listener.cc
          listening_socket.cc message.cc port_owner.cc query.cc request_parser.cc
          request_target.cc response_reader.cc server.cc unix_socket.cc
  DEPS tenure::os nlohmann_json::nlohmann_json
  PRIVATE_DEPS tenure_dep_asio)
