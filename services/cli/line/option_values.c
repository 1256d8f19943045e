#include "services/cli/line/option_values.h"

struct option_values option_values(const struct invocation *invocation, enum option option)
{
    struct option_values values = {.n = 0};

    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == option)
            values.list[values.n++] = invocation->repeats[i].value;
    return values;
}
