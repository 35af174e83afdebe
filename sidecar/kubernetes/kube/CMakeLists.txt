tenure_library(kube
  SOURCES api_channel.cc api_client.cc api_connection.cc attempts_codec.cc lease_answer.cc
          lease_client.cc lease_codec.cc lease_request.cc lease_transport.cc tls_session.cc
          group_answer.cc group_codec.cc job_codec.cc group_transport.cc
          api_session.cc dialer.cc single_exchange.cc socks_handshake.cc
          watch_decoder.cc watch_stream.cc wire.cc
  DEPS tenure::access tenure::group tenure::http tenure::status
  PRIVATE_DEPS tenure_dep_asio)
