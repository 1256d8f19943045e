/* Sends new cards to the clients that have asked for the epochs with "follow".
 *
 * A client asks again only every ten seconds. In less than that, all other validators may move or
 * be replaced, and then this one. So each new card goes out at once, as a further answer to that
 * question. It names its epoch, and a client that lacks the proof asks for it. */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* A client that has missed two of its questions has gone, or relies on another node. */
constexpr unsigned REMEMBERED_MS = 25000;
/* The oldest makes room for a new one. It still learns everything with its next question. */
constexpr unsigned FOLLOWERS_MAX = 16384;

struct follower {
    struct hash_link by_connection;
    struct list_link by_age;
    struct client_ref client;
    uint64_t asked_ms;
};

static struct follower *oldest(const struct followers *followers)
{
    return OWNER_OF(followers->by_age.first, struct follower, by_age);
}

static void forget_oldest(struct followers *followers)
{
    struct follower *follower = oldest(followers);

    hash_table_remove(&followers->by_connection, &follower->by_connection);
    list_remove(&follower->by_age);
    free(follower);
}

void followers_note(struct epochs *epochs, const struct client_ref *asker, struct query_args *args)
{
    struct followers *followers = &epochs->followers;

    if (asker->kind != CLIENT_REMOTE || !query_flag(args, "follow") ||
        !clients_is_admitted(epochs->clients, asker))
        return;
    struct follower *follower =
        OWNER_OF(hash_table_find(&followers->by_connection, asker->route.connection),
                 struct follower, by_connection);
    if (follower == nullptr) {
        if (followers->by_connection.n == FOLLOWERS_MAX)
            forget_oldest(followers);
        follower = mem_new(1, sizeof(*follower));
        follower->by_connection.key = asker->route.connection;
        hash_table_add(&followers->by_connection, &follower->by_connection);
    }
    follower->client = *asker;
    follower->asked_ms = clock_mono_ms();
    list_append(&followers->by_age, &follower->by_age);
}

static void tell_card(struct epochs *epochs, uint32_t place)
{
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    const enum apm_err err =
        admin_body(json_pack("{s:I, s:o}", "epoch", (json_int_t)newest_epoch(epochs), "cards",
                             succession_cards_json(epochs->newest, place, 1)),
                   &body);
    for (struct list_link *link = epochs->followers.by_age.first; link != nullptr;
         link = link->next)
        clients_answer(epochs->clients, &OWNER_OF(link, struct follower, by_age)->client, err,
                       buf_span(&body));
    buf_release(&body);
}

static bool was_told(const struct followers *followers, const struct card *card)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (memcmp(&followers->told[i], &card->signature, sizeof(struct sig)) == 0)
            return true;
    return false;
}

void followers_turn(struct epochs *epochs, uint64_t now_ms)
{
    struct followers *followers = &epochs->followers;
    const struct succession *newest = epochs->newest;

    while (oldest(followers) != nullptr && now_ms >= oldest(followers)->asked_ms + REMEMBERED_MS)
        forget_oldest(followers);
    if (followers->n_taken == newest->n_taken + 1 || !succession_is_complete(newest))
        return;
    for (uint32_t i = 0; i < newest->members.n; i++)
        if (!was_told(followers, &newest->members.cards[i]))
            tell_card(epochs, i);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        followers->told[i] = newest->members.cards[i].signature;
    followers->n_taken = newest->n_taken + 1;
}

void followers_release(struct followers *followers)
{
    while (oldest(followers) != nullptr)
        forget_oldest(followers);
    hash_table_release(&followers->by_connection, nullptr);
}
