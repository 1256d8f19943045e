#include "services/libapm2/watch/watch_shared.h"

struct engine_watches *watches_of(struct engine *engine)
{
    static const struct engine_part part = {sizeof(struct engine_watches), nullptr};

    return engine_part(engine, &part);
}
