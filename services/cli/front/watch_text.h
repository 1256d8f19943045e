/*
 * watch_text - an item of a watch as one line for people.
 */
#ifndef APM2_CLI_WATCH_TEXT_H
#define APM2_CLI_WATCH_TEXT_H

#include "services/libapm2/apm2_objects.h"

/* Without a newline. Free it with free(). The item is not APM2_ITEM_END. */
char *watch_text(const struct apm2_item *item, bool shows_party);

#endif
