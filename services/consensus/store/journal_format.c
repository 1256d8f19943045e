#include "services/consensus/store/journal_format.h"

#include <endian.h>
#include <sodium.h>
#include <stdio.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

constexpr unsigned MAGIC_BYTES = 8;
#define LABEL_MAGIC "apm2jlbl"

static const char *const entry_magics[] = {
    [JOURNAL_BLAKE2B] = "apm2jrnl",
    [JOURNAL_POLY1305] = "apm2jrn2",
};

/* Numbers are big-endian. */
struct stored_head {
    uint8_t magic[MAGIC_BYTES];
    uint64_t number;
    uint64_t settled;
    uint64_t size;
    struct hash previous;
    struct hash checksum;
};

struct stored_label {
    uint8_t magic[MAGIC_BYTES];
    struct journal_label label;
    struct hash checksum;
};

static_assert(sizeof(struct stored_head) == 96, "the layout is frozen");
static_assert(sizeof(struct stored_label) == 169, "the layout is frozen");

/* ---- owner and label ---- */

struct journal_owner journal_owner(const struct hash *chain, const char *node)
{
    struct journal_owner owner = {.chain = *chain};

    (void)snprintf(owner.node, sizeof(owner.node), "%s", node);
    return owner;
}

bool journal_owner_eq(const struct journal_owner *a, const struct journal_owner *b)
{
    return hash_eq(&a->chain, &b->chain) && strcmp(a->node, b->node) == 0;
}

static struct hash owner_digest(const struct journal_owner *owner)
{
    const struct span parts[] = {hash_span(&owner->chain),
                                 span_of(owner->node, strlen(owner->node))};

    return hash_tagged("apm2/journal-owner/1", parts, N_ELEMENTS(parts));
}

static struct hash label_checksum(const struct stored_label *stored)
{
    const struct span part = span_of(stored, offsetof(struct stored_label, checksum));

    return hash_tagged("apm2/journal-label/1", &part, 1);
}

void journal_label_write(const struct journal_label *label, uint8_t *page)
{
    struct stored_label stored = {.label = *label};

    memcpy(stored.magic, LABEL_MAGIC, MAGIC_BYTES);
    stored.checksum = label_checksum(&stored);
    memcpy(page, &stored, sizeof(stored));
}

bool journal_label_read(const uint8_t *page, struct journal_label *ret_label)
{
    struct stored_label stored;

    memcpy(&stored, page, sizeof(stored));
    struct hash wanted = label_checksum(&stored);
    if (!hash_eq(&wanted, &stored.checksum) || stored.label.owner.node[ID_BYTES_MAX] != 0)
        return false;
    *ret_label = stored.label;
    return true;
}

/* ---- checksum and seal ---- */

static struct span head_without_checksum(const uint8_t *entry)
{
    return span_of(entry, offsetof(struct stored_head, checksum));
}

/* Poly1305 needs a key that is used once. The head gives one, and is thereby covered too. The
 * label's key plays no part, so that entries outlive their label. */
static struct hash checksum_of(const struct journal_owner *owner, const struct journal_head *head,
                               const uint8_t *entry)
{
    const struct hash digest = owner_digest(owner);
    const struct span body = span_of(entry + sizeof(struct stored_head), head->size);
    const struct span parts[] = {hash_span(&digest), head_without_checksum(entry), body};

    if (head->kind == JOURNAL_BLAKE2B)
        return hash_tagged("apm2/journal/1", parts, N_ELEMENTS(parts));
    const struct hash key = hash_tagged("apm2/journal/2", parts, N_ELEMENTS(parts) - 1);
    struct hash checksum = {{0}};
    MUST(crypto_onetimeauth_poly1305(checksum.b, body.data, body.size, key.b) == 0);
    return checksum;
}

/* Its first JOURNAL_SEAL_BYTES count. */
static struct hash seal_of(const struct journal_label *label, size_t at, const uint8_t *entry)
{
    const uint64_t position = htobe64(at);
    const struct span parts[] = {hash_span(&label->key), span_of(&position, sizeof(position)),
                                 head_without_checksum(entry)};

    return hash_tagged("apm2/journal-seal/1", parts, N_ELEMENTS(parts));
}

static size_t seal_offset(const struct journal_head *head)
{
    return sizeof(struct stored_head) + head->size - JOURNAL_SEAL_BYTES;
}

/* ---- reading ---- */

bool journal_head_read(const uint8_t *file, size_t at, struct journal_head *ret_head)
{
    struct stored_head stored;

    memcpy(&stored, file + at, sizeof(stored));
    for (size_t kind = 0; kind < N_ELEMENTS(entry_magics); kind++) {
        if (memcmp(stored.magic, entry_magics[kind], MAGIC_BYTES) != 0)
            continue;
        *ret_head = (struct journal_head){
            .kind = (enum journal_checksum)kind,
            .number = be64toh(stored.number),
            .settled = be64toh(stored.settled),
            .size = be64toh(stored.size),
            .previous = stored.previous,
            .checksum = stored.checksum,
        };
        return true;
    }
    return false;
}

/* False also if the entry would not end within its half. */
static bool read_bounded(const uint8_t *file, size_t at, struct journal_head *ret_head)
{
    return journal_head_read(file, at, ret_head) &&
           ret_head->size <=
               JOURNAL_HALF_BYTES - at % JOURNAL_HALF_BYTES - sizeof(struct stored_head);
}

bool journal_entry_is_sealed(const struct journal_label *label, const uint8_t *file, size_t at)
{
    struct journal_head head;

    if (!read_bounded(file, at, &head) || head.size < JOURNAL_SEAL_BYTES)
        return false;
    const struct hash seal = seal_of(label, at, file + at);
    return memcmp(file + at + seal_offset(&head), &seal, JOURNAL_SEAL_BYTES) == 0;
}

bool journal_entry_is_intact(const struct journal_owner *owner, const uint8_t *file, size_t at)
{
    struct journal_head head;

    if (!read_bounded(file, at, &head))
        return false;
    const struct hash wanted = checksum_of(owner, &head, file + at);
    return hash_eq(&wanted, &head.checksum);
}

struct span journal_entry_body(const uint8_t *file, size_t at)
{
    struct journal_head head;

    MUST(read_bounded(file, at, &head));
    return span_of(file + at + sizeof(struct stored_head), head.size);
}

/* ---- writing ---- */

size_t journal_entry_room(uint64_t size)
{
    return (sizeof(struct stored_head) + size + JOURNAL_PAGE_BYTES - 1) / JOURNAL_PAGE_BYTES *
           JOURNAL_PAGE_BYTES;
}

size_t journal_entry_begin(const struct journal_head *head, const struct span parts[],
                           uint32_t n_parts, uint8_t *entry)
{
    size_t end = sizeof(struct stored_head);

    for (uint32_t i = 0; i < n_parts; i++) {
        if (parts[i].size > 0)
            memcpy(entry + end, parts[i].data, parts[i].size);
        end += parts[i].size;
    }
    end += JOURNAL_SEAL_BYTES;
    struct stored_head stored = {
        .number = htobe64(head->number),
        .settled = htobe64(head->settled),
        .size = htobe64(end - sizeof(stored)),
        .previous = head->previous,
    };
    memcpy(stored.magic, entry_magics[head->kind], MAGIC_BYTES);
    memcpy(entry, &stored, sizeof(stored));
    return end;
}

struct hash journal_entry_finish(const struct journal_label *label, size_t at, uint8_t *entry)
{
    struct journal_head head;

    MUST(journal_head_read(entry, 0, &head));
    const struct hash seal = seal_of(label, at, entry);
    memcpy(entry + seal_offset(&head), &seal, JOURNAL_SEAL_BYTES);
    const struct hash checksum = checksum_of(&label->owner, &head, entry);
    memcpy(entry + offsetof(struct stored_head, checksum), &checksum, sizeof(checksum));
    return checksum;
}
