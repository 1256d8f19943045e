#include <jansson.h>

#include "common/platform/os/mem.h"
#include "services/cli/front/list_objects.h"
#include "services/cli/output/output_text.h"

static const char *const columns[] = {
    "id",         "state",  "rights",     "parent",  "resource_prefix", "expires_ms",      "leases",
    "leases_max", "actors", "actors_max", "subject", "member",          "lease_ttl_max_ms"};

/* Most leases first, then most actors, then the least depth. */
static char *by_room(const json_t *capability)
{
    return mem_printf("%08x%08x%08x", ~(unsigned int)json_u64(capability, "leases"),
                      ~(unsigned int)json_u64(capability, "actors"),
                      (unsigned int)json_u64(capability, "depth"));
}

int cmd_capability_list(const struct invocation *invocation)
{
    return list_objects(invocation, &(struct object_list){.verb = "capabilities",
                                                          .columns = columns,
                                                          .named = "subject",
                                                          .n_columns = N_ELEMENTS(columns),
                                                          .n_optional = 2,
                                                          .sort_key = by_room});
}
