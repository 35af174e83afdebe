tenure_library(yaml
  SOURCES line_ends.cc node.cc number.cc parse_json.cc parse_yaml.cc scalar_repair.cc
          tree_builder.cc unicode.cc write.cc
  DEPS tenure::base
  PRIVATE_DEPS Boost::headers nlohmann_json::nlohmann_json yaml-cpp)
