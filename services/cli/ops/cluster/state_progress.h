/*
 * state_progress - how far a node is with taking a certified state, in words.
 */
#ifndef APM2_CLI_STATE_PROGRESS_H
#define APM2_CLI_STATE_PROGRESS_H

#include <jansson.h>

struct state_progress {
    char text[400]; /* what follows the node's name; "": it takes no state */
};

/* `status` is the answer of consensus; nullptr is fine. */
struct state_progress state_progress_of(const json_t *status);

#endif
