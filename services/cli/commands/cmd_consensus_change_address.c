#include "services/cli/line/say.h"
#include "services/cli/ops/governance/move.h"

static void report(const struct card *card)
{
    const struct card_ports ports = card_ports_of(card);

    (void)printf("%s is at %s from now on\n", card->id, card->address);
    if (!card_ports_eq(ports, card_ports_default()))
        (void)printf("its ports are %u for consensus, %u for anti-entropy and %u for clients\n",
                     ports.consensus, ports.anti_entropy, ports.clients);
    (void)fflush(stdout);
}

int cmd_consensus_change_address(const struct invocation *invocation)
{
    const struct word_list others = {invocation->args, invocation->n_args};
    const bool is_card_only = has_option(invocation, OPTION_card_only);
    struct command_error error = {0};
    struct card card = {.id = ""};

    if (is_card_only && others.n > 0)
        return say_usage(invocation, "--card-only tells no other validator: leave out %s",
                         others.list[0]);
    const enum apm_err err = is_card_only ? move_card_only(&invocation->target, &card, &error)
                                          : move_node(&invocation->target, others, report, &error);
    if (err == APM_OK && is_card_only)
        report(&card);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
