/*
 * liars - faulty validators run the shipped node, and what they send is changed.
 *
 * False votes come from tests/sim. False proposals and the lies to clients come from tests/e2e.
 */
#ifndef APM2_WHOLE_LIARS_H
#define APM2_WHOLE_LIARS_H

#include "tests/whole/net/net.h"
#include "tests/whole/script/script.h"

/* Adds lies to the script. Each faulty validator gets new ones after at most that time. */
void liars_draw(uint32_t period_max_ms);
/* A lie to clients lasts until the next. Another lasts for its time, or else until liars_heal. */
void liars_begin(const struct line *line);
/* Ends the lies to peers. In half of the runs, those to clients go on. */
void liars_heal(void);

/* Sends a frame to a peer, or whatever this host sends in its place. */
void liar_send(struct net_connection *connection, struct span frame);

#endif
