#include "services/cli/ops/governance/finder.h"

#include <errno.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/net/greeting.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/deadline.h"
#include "common/pure/cert/cert.h"
#include "services/cli/ops/cluster/peer_name.h"
#include "services/cli/ops/governance/ask_inviter.h"

constexpr int GREETING_MS = 3000;
constexpr unsigned PAUSE_MS = 200;
/* It doubles with each attempt, for distant validators. */
constexpr unsigned ROLL_CALL_MS = 1000;
constexpr unsigned ROLL_CALL_MAX_MS = 16000;
/* After a recovery or a move, the nodes take a few seconds to tell one another. So validators
 * without a quorum are reported only after this time. */
constexpr unsigned SETTLE_MS = 5000;

/* ---- the named node ---- */

static enum apm_err meet(struct finder *finder, struct command_error *error)
{
    struct peer_address address;
    struct endpoint at;
    struct greeting greeting;

    if (!peer_address_parse(finder->named, &address))
        return command_fail(error, APM_ERR_USAGE, "%s: HOST or HOST:PORT is expected",
                            finder->named);
    unsigned int port = address.port != 0 ? (unsigned int)address.port : GREETING_PORT;
    if (!endpoint_find(address.host, port, &at))
        return command_fail(error, APM_ERR_UNREACHABLE, "%s: this name has no address",
                            address.host);
    int why = greeting_fetch(&at, GREETING_MS, &greeting);
    if (why != 0) {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "no greeting from %s port %u: %s",
                           address.host, port,
                           why == EPROTO ? "something else listens there" : strerror(why));
        command_hint(error, "name a validator that runs, and its greeting_port unless that is %u",
                     GREETING_PORT);
        return error->err;
    }
    if (!hash_eq(&greeting.chain, &finder->known->genesis->chain))
        return command_fail(error, APM_ERR_CONFIG, "%s belongs to a cluster with another genesis",
                            finder->named);
    finder->host = (struct token){.client_port = greeting.client_port, .curve = greeting.curve};
    memcpy(finder->host.address, address.host, sizeof(address.host));
    return APM_OK;
}

/* One page of proofs after the other, as long as they lead further. */
static enum apm_err learn(struct finder *finder, struct command_error *error)
{
    const struct token *host = &finder->host;
    struct succession *newest = &finder->newest;
    bool is_good = true;

    for (uint64_t before = 0; is_good && newest->members.set.epoch > before;) {
        before = newest->members.set.epoch;
        json_t *args = json_pack("{s:I}", "after", (json_int_t)before), *answer = nullptr;
        struct error_detail local = {""};
        enum apm_err err = ask_host(host, "epochs", args, &answer, &local);
        is_good = json_field_u64(answer, "epoch", INT64_MAX, &finder->host_epoch) &&
                  succession_read(newest, answer, nullptr, nullptr);
        json_decref(args);
        json_decref(answer);
        if (local.text[0] != 0)
            return command_fail(error, err, "%s", local.text);
        if (err != APM_OK)
            return command_fail(error, err, "%s port %u: %s", host->address, host->client_port,
                                apm_err_text(err));
    }
    const bool is_proven = is_good && finder->host_epoch <= newest->members.set.epoch;
    if (is_proven && succession_is_complete(newest))
        return APM_OK;
    /* A node that has just heard of an epoch may get its cards a moment later. */
    (void)command_fail(error, is_proven ? APM_ERR_NOT_CURRENT : APM_ERR_REJECTED,
                       "%s cannot prove who the validators are", host->address);
    command_hint(error, "ask another validator");
    return error->err;
}

/* A node that was restored has another card, even if it has kept its keys. One that still reads its
 * ledger gives no answer. */
static bool is_host_a_validator(const struct finder *finder)
{
    const struct membership *members = &finder->newest.members;
    json_t *args = json_object(), *answer = nullptr;
    struct error_detail ignored;
    struct card own;
    const bool has_card = ask_host(&finder->host, "standing", args, &answer, &ignored) == APM_OK &&
                          card_from_json(json_object_get(answer, "card"), &own, &ignored) == APM_OK;

    json_decref(args);
    json_decref(answer);
    for (uint32_t i = 0; has_card && i < members->n; i++)
        if (curve_key_eq(&members->cards[i].services[CARD_CONSENSUS].curve, &finder->host.curve) &&
            card_is_of_member(&own, &finder->newest.list.list[i]) &&
            card_is_at(&own, &members->cards[i]))
            return true;
    return false;
}

/* ---- the validators ---- */

/* Validators without a quorum may only be down. They count as current if the named node is one of
 * them, and nothing shows that they are lost. */
static enum apm_err judge_without_quorum(const struct finder *finder, struct command_error *error)
{
    const struct membership *members = &finder->newest.members;
    const struct apm2_roll *roll = &finder->roll;
    const bool are_lost = roll->is_superseded || finder->lost_epoch == members->set.epoch;
    const bool is_validator = is_host_a_validator(finder);

    if (is_validator && !are_lost)
        return APM_OK;
    if (finder->host_epoch < members->set.epoch)
        return command_fail(error, APM_ERR_REJECTED,
                            "that node is in epoch %llu, and too few validators of epoch %llu "
                            "answer%s: ask another one",
                            (unsigned long long)finder->host_epoch,
                            (unsigned long long)members->set.epoch, roll->observed);
    (void)command_fail(error, APM_ERR_NOT_CURRENT,
                       "%s knows only the validators of epoch %llu, %s, and %u of the %u answer%s",
                       finder->host.address, (unsigned long long)members->set.epoch,
                       is_validator ? "which are lost" : "does not run as one of them",
                       roll->n_answering, members->n, roll->observed);
    command_hint(error, "if a recovery is under way, repeat this once it has succeeded, or give a "
                        "longer --timeout; otherwise name a current validator");
    return error->err;
}

static enum apm_err call_roll(struct finder *finder, struct command_error *error)
{
    const uint64_t now_ms = clock_mono_ms();
    const uint64_t until_ms =
        now_ms < finder->settled_ms ? finder->settled_ms : finder->deadline_ms;
    const uint64_t left_ms = max_u64(until_ms, now_ms + PAUSE_MS) - now_ms;
    struct apm2_error_detail why;

    if (!apm2_roll_call(finder->genesis_path, &finder->newest,
                        min_u64(finder->roll_call_ms, left_ms), &finder->roll, &why))
        return command_fail(error, apm_err_named(why.error), "%s", why.text);
    /* The last roll call may be too short to find out why a node refuses the handshake. */
    const struct membership *members = &finder->newest.members;
    if (finder->roll.n_with_other_keys > members->n - quorum_size(members->n))
        finder->lost_epoch = members->set.epoch;
    finder->roll_call_ms = min_u64(2 * finder->roll_call_ms, ROLL_CALL_MAX_MS);
    return APM_OK;
}

/* `ret_is_final`: another attempt would end in the same way. */
static enum apm_err attempt(struct finder *finder, bool *ret_is_final, struct command_error *error)
{
    enum apm_err err = meet(finder, error);

    if (err == APM_OK)
        err = learn(finder, error);
    if (err == APM_OK)
        err = call_roll(finder, error);
    if (err != APM_OK || finder->roll.has_quorum) {
        *ret_is_final = err != APM_ERR_UNREACHABLE && err != APM_ERR_NOT_CURRENT &&
                        err != APM_ERR_BUSY && err != APM_ERR_TIMED_OUT;
        return err;
    }
    err = judge_without_quorum(finder, error);
    *ret_is_final = err == APM_OK && clock_mono_ms() >= finder->settled_ms;
    return err;
}

static enum apm_err search(struct finder *finder, struct command_error *error)
{
    bool is_final = false;

    for (;; clock_sleep_ms(PAUSE_MS)) {
        *error = (struct command_error){0};
        const enum apm_err err = attempt(finder, &is_final, error);
        /* An attempt that is cut short would know less than this one. */
        if (is_final || clock_mono_ms() + PAUSE_MS + ROLL_CALL_MS >= finder->deadline_ms)
            return err;
    }
}

/* ---- the result ---- */

/* A running program may have written something newer meanwhile. */
static enum apm_err keep(const struct known_members *known, struct succession *newest,
                         struct command_error *error)
{
    struct membership_view *now = mem_new(1, sizeof(*now));

    membership_follow(known->dir, known->genesis, now);
    if (now->members.set.epoch > newest->members.set.epoch)
        succession_begin(&now->members, newest);
    for (uint32_t i = 0; i < now->members.n; i++)
        (void)succession_take_card(newest, &now->members.cards[i]);
    free(now);
    enum apm_err err = membership_write(known->dir, &newest->members);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "%s: %s", known->view.path, apm_err_text(err));
    command_hint(error, "run this as a user who may write there, or run it on a copy of the "
                        "genesis file and put the new " MEMBERSHIP_FILE " into that folder");
    return err;
}

enum apm_err finder_run(struct finder *finder, uint64_t timeout_ms, struct command_error *ret_error)
{
    finder->settled_ms = clock_mono_ms() + min_u64(timeout_ms, SETTLE_MS);
    finder->deadline_ms = after_ms(clock_mono_ms(), timeout_ms);
    finder->roll_call_ms = ROLL_CALL_MS;
    /* Not from genesis: keys and addresses that were replaced must not come back. */
    succession_begin(&finder->known->view.members, &finder->newest);
    const enum apm_err err = search(finder, ret_error);
    return err == APM_OK ? keep(finder->known, &finder->newest, ret_error) : err;
}
