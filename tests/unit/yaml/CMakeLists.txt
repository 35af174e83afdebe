tenure_test(yaml_test SOURCES unicode_test.cc yaml_test.cc DEPS tenure::yaml LABELS unit)
