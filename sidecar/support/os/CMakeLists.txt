tenure_library(os
  SOURCES child_process.cc clock.cc container_init.cc descriptor.cc descriptor_passing.cc
          exit_on_signals.cc pause.cc proc_folder.cc process_entry.cc program.cc signals.cc
          terminal.cc whole_file.cc
  DEPS tenure::base)

# Every program links it; of the static ones it is a part.
if(TENURE_STATIC AND NOT TENURE_SANITIZE)
  add_library(tenure_no_plugins OBJECT no_plugins.cc)
else()
  add_library(tenure_no_plugins INTERFACE)
endif()
