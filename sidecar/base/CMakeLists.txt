tenure_library(base APART
  SOURCES base64.cc check.cc duration_text.cc error.cc hex.cc rfc3339.cc text.cc)
