#include "services/gateway/server/write_log.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/server/exchange.h"

/* It has copies, because the caller and the connection may be gone before the exchange is. */
struct write_note {
    char caller[CALLER_NAME_MAX + 1];
    char peer[INET6_ADDRSTRLEN];
    char *name;
    uint64_t n_names, revision;
};

void exchange_note_write(struct exchange *exchange, struct span first_name, uint64_t n_names)
{
    if (exchange->subject == nullptr || exchange->caller == nullptr || !log_is_on(LOG_LEVEL_INFO))
        return;
    if (exchange->write == nullptr)
        exchange->write = mem_new(1, sizeof(*exchange->write));
    struct write_note *note = exchange->write;
    if (note->revision != 0) /* what follows a write only tidies up after it */
        return;
    memcpy(note->caller, exchange->caller->file.name, sizeof(note->caller));
    socket_address_text(&exchange->connection->peer, note->peer);
    free(note->name);
    note->name = mem_printf("%.*s", (int)first_name.size, (const char *)first_name.data);
    note->n_names = n_names;
}

void exchange_note_revision(struct exchange *exchange, uint64_t revision)
{
    if (exchange->write != nullptr && exchange->write->revision == 0)
        exchange->write->revision = revision;
}

void write_log_finish(struct exchange *exchange)
{
    struct write_note *note = exchange->write;

    if (note == nullptr)
        return;
    const struct log_field fields[] = {F_STR("caller", note->caller),
                                       F_STR("subject", exchange->subject),
                                       F_STR("peer", note->peer),
                                       F_STR("path", exchange->route->path),
                                       F_U64("status", exchange->status),
                                       F_U64("revision", note->revision),
                                       F_U64("names", note->n_names),
                                       F_STR("name", note->name),
                                       {.kind = LOG_END}};
    log_write_always("token_write", fields);
    free(note->name);
    free(note);
    exchange->write = nullptr;
}
