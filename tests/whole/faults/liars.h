/*
 * liars - faulty validators run the shipped node, and what they send is changed.
 *
 * False votes come from tests/sim. False proposals and the lies to clients come from tests/e2e.
 */
#ifndef APM2_WHOLE_LIARS_H
#define APM2_WHOLE_LIARS_H

#include "tests/whole/net/net.h"

/* Gives each faulty validator new lies. */
void liars_draw(void);
/* Ends the lies to peers. In half of the runs, those to clients go on. */
void liars_heal(void);

/* Sends a frame to a peer, or whatever this host sends in its place. */
void liar_send(struct net_connection *connection, struct span frame);

#endif
