// StandardOutput: whether what a verb printed has really left.
//
// Thread safety: the main thread only.
#ifndef TENURE_CONFIG_STANDARD_OUTPUT_H_
#define TENURE_CONFIG_STANDARD_OUTPUT_H_

namespace tenure::config {

// Opens /dev/null on any closed descriptor from 0 to 2, so that no socket or
// file gets that number and receives our output. Printing to it still fails,
// and programs executed later still find it closed.
void ReserveStandardStreams();

// False once something printed was lost: the disk is full, or the reader gone.
bool FlushOutput();

// Returns `code`. If output was lost, reports that and returns kExitOutputLost.
int ExitCodeOfOutput(int code);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_STANDARD_OUTPUT_H_
