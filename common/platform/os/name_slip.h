/*
 * name_slip - the likely reason why nothing has the name that a variable or a setting gives.
 *
 * A file with Windows line ends leaves a carriage return in a value. `docker --env-file` keeps
 * quotation marks, and neither it nor systemd expands ~ or $HOME.
 */
#ifndef APM2_NAME_SLIP_H
#define APM2_NAME_SLIP_H

/* A clause that begins with "; ", to end a message with. It is "" if the name looks ordinary. */
const char *name_slip(const char *name);

#endif
