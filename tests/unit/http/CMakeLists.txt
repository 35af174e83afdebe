tenure_test(http_test
  SOURCES accept_header_test.cc client_test.cc event_lines_test.cc
          json_members_test.cc json_test.cc
          listening_socket_test.cc message_test.cc query_test.cc
          request_parser_test.cc request_target_test.cc server_test.cc
          unix_socket_test.cc
  DEPS tenure::http
  LABELS unit)
