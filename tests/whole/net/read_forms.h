/*
 * read_forms - makes some nodes and clients read as version 0.3.0 does, without typed messages.
 *
 * In a run with the feature "released readers", the second user's requests lose the members that
 * such a client does not send. A node draws its version whenever it starts, so it may be upgraded
 * and taken back while its clients stay connected.
 */
#ifndef APM2_WHOLE_READ_FORMS_H
#define APM2_WHOLE_READ_FORMS_H

#include "tests/whole/net/net.h"

void read_forms_start_node(void);
/* Changes a client's frame in place, as it arrives at this node. */
void read_forms_receive(const struct net_connection *connection, uint8_t *frame, size_t size);

#endif
