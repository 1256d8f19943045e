/*
 * schema_share - makes a translated definition small, by moving repeated schemas into its $defs.
 */
#ifndef APM2_SCHEMA_SHARE_H
#define APM2_SCHEMA_SHARE_H

#include <jansson.h>

/* A new reference. Deeply nested schemas move too, since a definition has a limited depth. */
json_t *schema_share(json_t *definition, bool keeps_annotations);

#endif
