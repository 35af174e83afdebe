tenure_test(base_test
  SOURCES base64_test.cc check_test.cc duration_text_test.cc error_test.cc hex_test.cc
          instant_test.cc prng_test.cc rfc3339_test.cc text_test.cc
  DEPS tenure::base
  LABELS unit)
