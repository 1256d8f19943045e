#include <stdio.h>

#include "common/pure/base/hash.h"
#include "services/cli/line/host_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/host/host_restore.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_json.h"

static void report(const struct invocation *invocation, const struct restored *restored,
                   bool has_backup)
{
    const char *card = restored->card_path;
    char when[LEASE_TIME_BYTES], key[2 * sizeof(struct key) + 1];

    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:s, s:s, s:s, s:I}", "id", restored->card.id, "address",
                      restored->card.address, "card", card, "height", (json_int_t)restored->height);
        output_json(json);
        json_decref(json);
        return;
    }
    hex_encode(restored->card.key.b, sizeof(struct key), key);
    lease_time_text(restored->time_ms, when);
    (void)printf("%s is restored to block %llu, from %s%s\n"
                 "its key is %.16s, and its card is %s\n"
                 "next: start it. It stays paused until T0 recovers the cluster:\n"
                 "    apm2 consensus recover --output FILE --card CARD...\n",
                 restored->card.id, (unsigned long long)restored->height,
                 has_backup ? "a backup of " : "its own database", has_backup ? when : "", key,
                 card);
}

int cmd_node_restore(const struct invocation *invocation)
{
    const struct restore_request request = {.genesis = invocation->option[OPTION_genesis],
                                            .backup = invocation->n_args > 0 ? invocation->args[0]
                                                                             : nullptr,
                                            .host = host_options_read(invocation)};
    struct command_error error = {0};
    struct restored restored;

    if (host_restore(&invocation->target, &request, &restored, &error) != APM_OK)
        return say_error(invocation, &error);
    report(invocation, &restored, request.backup != nullptr);
    return 0;
}
