# check.cc is the one object that the purity check allows to print.
tenure_library(base
  SOURCES base64.cc duration_text.cc error.cc hex.cc rfc3339.cc text.cc
  ALONE check.cc
  PRIVATE_DEPS tenure_dep_base)
