# What the integration ring runs behind `tenure exec`.
add_executable(stamping_child stamping_child.cc)
target_link_libraries(stamping_child PRIVATE tenure::flags)
add_library(slow_reaper SHARED slow_reaper.cc)
target_link_libraries(slow_reaper PRIVATE tenure::flags)
add_executable(cron_firings cron_firings.cc)
target_link_libraries(cron_firings PRIVATE tenure::cron)
add_dependencies(programs cron_firings stamping_child slow_reaper)
