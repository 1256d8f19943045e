/*
 * control_text - who can use a namespace's root without anybody else.
 */
#ifndef APM2_CLI_CONTROL_TEXT_H
#define APM2_CLI_CONTROL_TEXT_H

#include <jansson.h>

struct control_text {
    char text[80];
};

/* For one row of an answer to the query `namespaces`. It is "-" if older nodes do not say. */
struct control_text control_text(const json_t *answer, const json_t *row);

#endif
