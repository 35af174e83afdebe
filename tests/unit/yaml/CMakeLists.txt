tenure_test(yaml_test SOURCES yaml_test.cc DEPS tenure::yaml LABELS unit)
