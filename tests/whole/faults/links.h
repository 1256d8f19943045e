/*
 * links - faults of single lines and paths: narrow ones, cuts, firewalls, lost long packets and
 * forgotten connections.
 */
#ifndef APM2_WHOLE_LINKS_H
#define APM2_WHOLE_LINKS_H

#include "tests/whole/script/script.h"

/* Adds what the seed draws to the script. */
void links_draw(void);
/* False: the line names no fault of this module. */
bool links_strike(const struct line *line);

#endif
