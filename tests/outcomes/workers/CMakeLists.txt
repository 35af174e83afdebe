# The worker of the C++ client. programs.py builds it.
cmake_minimum_required(VERSION 4.4)
project(outcome_worker LANGUAGES CXX)
add_compile_options(-Wall -Wextra -Werror)
add_subdirectory(../../../clients/cpp client)
add_executable(worker worker.cc)
target_link_libraries(worker PRIVATE tenure::client)
