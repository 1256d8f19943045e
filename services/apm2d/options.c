#include "services/apm2d/options.h"

#include <stdio.h>
#include <string.h>

static const char **find(struct apm2d_options *options, const char *name)
{
    const struct {
        const char *name;
        const char **value;
    } all[] = {
        {"--config", &options->config},
        {"--service", &options->service},
        {"--dir", &options->source.dir},
        {"--postgres", &options->source.postgres},
    };

    for (size_t i = 0; i < N_ELEMENTS(all); i++)
        if (strcmp(name, all[i].name) == 0)
            return all[i].value;
    return nullptr;
}

bool apm2d_options_read(int argc, char **argv, struct apm2d_options *options)
{
    for (int i = 1; i < argc; i += 2) {
        const char **value = find(options, argv[i]);
        if (value == nullptr || i + 1 == argc)
            return false;
        if (*value != nullptr && strcmp(*value, argv[i + 1]) != 0) {
            (void)fprintf(stderr,
                          "apm2d: %s is given more than once, with different values; keep one\n",
                          argv[i]);
            return false;
        }
        *value = argv[i + 1];
    }
    return true;
}
