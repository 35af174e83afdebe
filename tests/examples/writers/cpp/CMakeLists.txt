# The guarded writer, with the client as a folder of its own project.
cmake_minimum_required(VERSION 4.4)
project(guarded_writer LANGUAGES CXX)
add_compile_options(-Wall -Wextra -Werror)
add_subdirectory(../../../../clients/cpp client)
add_executable(guarded_writer guarded_writer.cc)
# Its own writes go over the client's sockets.
target_include_directories(guarded_writer PRIVATE ../../../../clients/cpp/src)
target_link_libraries(guarded_writer PRIVATE tenure::client)
add_executable(scenarios group_scenarios.cc scenarios.cc)
target_link_libraries(scenarios PRIVATE tenure::client)
