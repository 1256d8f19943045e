/*
 * usage - the query for the bytes of quota that each key uses in a namespace.
 *
 * It lists the confirmed claims, and then the keys that have entries without one. A key can
 * therefore appear several times, and the reader adds its rows up.
 */
#ifndef APM2_ANTI_ENTROPY_USAGE_H
#define APM2_ANTI_ENTROPY_USAGE_H

#include "services/anti-entropy/requests/reading.h"

enum apm_err usage_list(struct reading *reading);

#endif
