/*
 * false_reports - what a faulty validator does to observations.
 *
 * It runs the shipped services. What its consensus tells its anti-entropy is changed, so false
 * claims and reports get into its signed feeds. What its anti-entropy sends to peers is changed
 * too.
 */
#ifndef APM2_WHOLE_FALSE_REPORTS_H
#define APM2_WHOLE_FALSE_REPORTS_H

#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"

/* Adds the lies that the seed draws for the host and time of this line to the script. */
void false_reports_draw(const struct line *period);
void false_reports_begin(struct site *site, const struct line *line, uint64_t until_us);
/* Returns what takes the place of a frame between the two services of the running host. */
struct span false_reports_local(struct span frame);
/* True: the frame for a peer is withheld, or another one was sent in its place. */
bool false_reports_send(struct net_connection *connection, struct span frame);

#endif
