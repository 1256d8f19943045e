/*
 * signal_witness - tells whether a signal went to the whole process group.
 *
 * A signal does not say where else it was sent. The witness is an idle process in our group, with a
 * name of its own. So if it has a signal too, the command in the same group has already got it.
 */
#ifndef APM2_CLI_SIGNAL_WITNESS_H
#define APM2_CLI_SIGNAL_WITNESS_H

/* Block the signals first. `last_argument` is that of our command line, which the witness
 * overwrites with its name. Returns a descriptor, or -1. The witness ends when that is closed. */
int signal_witness_start(char *last_argument);

/* Has it received this signal since it was last asked? This can take a moment. */
bool signal_witness_has_heard(int witness, int number);

#endif
