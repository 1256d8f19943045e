#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/schema/handshake.h"

static int report(const struct invocation *invocation, const struct handshake *handshake)
{
    const unsigned long long stored = handshake->n_stored, added = handshake->n_new;
    const unsigned long long copied = handshake->n_copied;

    if (say_is_json(invocation)) {
        (void)printf("{\"peer\": \"%s\", \"result\": \"%s\", \"stored\": %llu, \"new\": %llu, "
                     "\"copied\": %llu}\n",
                     handshake->peer, handshake->word, stored, added + copied, copied);
        return handshake->code;
    }
    (void)printf("%s stores %llu schemas", handshake->node, stored);
    if (added > 0)
        (void)printf("; %llu of them were missing, and are written again", added);
    if (copied > 0)
        (void)printf("; %llu are copied from %s", copied, handshake->peer);
    (void)printf("\n%s\n", handshake->text);
    if (handshake->next[0] != 0)
        (void)printf("next: %s\n", say_next(invocation, handshake->next).text);
    return handshake->code;
}

int cmd_schema_handshake(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct handshake handshake;

    if (handshake_run(&invocation->target, invocation->option[OPTION_peer], &handshake, &error) !=
        APM_OK)
        return say_error(invocation, &error);
    return report(invocation, &handshake);
}
