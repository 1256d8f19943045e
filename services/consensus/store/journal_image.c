#include "services/consensus/store/journal_image.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

struct scan {
    struct journal_image *image;
    const struct journal_owner *owner;
    bool is_damaged;
    uint64_t newest_unproven; /* of intact entries that may as well be a client's bytes */
};

/* sodium_is_zero() takes constant time, and so reads the file's megabytes one byte at a time. */
static bool is_zero(const uint8_t *bytes, size_t size)
{
    return size == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}

/* Within a half. */
struct walk {
    size_t start;
    size_t end;       /* of the last entry that counts */
    uint64_t newest;  /* its number: lower ones behind it are left from an earlier round */
    struct hash link; /* the checksum in the last head that the node wrote; zero: none yet */
};

static void read_labels(struct scan *scan)
{
    struct journal_image *image = scan->image;
    uint32_t n_intact = 0;

    for (size_t at = JOURNAL_LABELS_AT; at < JOURNAL_FILE_BYTES; at += JOURNAL_PAGE_BYTES)
        n_intact += journal_label_read(image->bytes + at, &image->label);
    image->has_label = n_intact > 0;
    bool is_released = image->file_size == JOURNAL_LABELS_AT;
    bool is_whole = image->file_size == JOURNAL_FILE_BYTES && n_intact == JOURNAL_LABELS;
    scan->is_damaged = !is_released && !is_whole;
}

static bool is_written_by_node(const struct journal_image *image, const struct walk *walk,
                               const struct journal_entry *entry)
{
    if (image->has_label)
        return journal_entry_is_sealed(&image->label, image->bytes, entry->at);
    return entry->at == walk->start ||
           (!hash_is_zero(&walk->link) && hash_eq(&entry->head.previous, &walk->link));
}

/* True if the entry counts. */
static bool consider(struct scan *scan, struct walk *walk, const struct journal_entry *entry)
{
    struct journal_image *image = scan->image;

    if (entry->head.number <= walk->newest)
        return false;
    if (is_written_by_node(image, walk, entry)) {
        walk->link = entry->head.checksum;
        return journal_entry_is_intact(scan->owner, image->bytes, entry->at);
    }
    if (!image->has_label && entry->head.number > scan->newest_unproven &&
        journal_entry_is_intact(scan->owner, image->bytes, entry->at))
        scan->newest_unproven = entry->head.number;
    return false;
}

static void scan_half(struct scan *scan, size_t start)
{
    struct journal_image *image = scan->image;
    struct walk walk = {.start = start, .end = start};
    struct journal_entry entry = {.at = start};

    /* Not even a write that was cut off leaves anything else here. */
    if (!journal_head_read(image->bytes, start, &entry.head) &&
        !is_zero(image->bytes + start, sizeof(entry.head)))
        scan->is_damaged = true;
    while (entry.at < start + JOURNAL_HALF_BYTES) {
        if (!journal_head_read(image->bytes, entry.at, &entry.head) ||
            !consider(scan, &walk, &entry)) {
            entry.at += JOURNAL_PAGE_BYTES;
            continue;
        }
        scan->is_damaged |= entry.at != walk.end;
        image->entries[image->n_entries++] = entry;
        walk.newest = entry.head.number;
        walk.end = entry.at + journal_entry_room(entry.head.size);
        entry.at = walk.end;
    }
}

static int by_number(const void *a, const void *b)
{
    const struct journal_entry *left = a, *right = b;

    return (left->head.number > right->head.number) - (left->head.number < right->head.number);
}

/* Damage at the end of the older half leaves no gap within a half. */
static bool lacks_a_pending_entry(const struct journal_image *image)
{
    for (uint32_t i = journal_image_first_pending(image) + 1; i < image->n_entries; i++)
        if (!hash_eq(&image->entries[i].head.previous, &image->entries[i - 1].head.checksum))
            return true;
    return false;
}

static enum journal_finding judge(const struct scan *scan)
{
    const struct journal_image *image = scan->image;

    if (image->n_entries == 0) {
        size_t n_bytes = image->has_label ? JOURNAL_LABELS_AT : JOURNAL_FILE_BYTES;
        if (!is_zero(image->bytes, n_bytes))
            return JOURNAL_UNREADABLE;
    } else if (scan->newest_unproven > image->entries[image->n_entries - 1].head.number ||
               lacks_a_pending_entry(image)) {
        return JOURNAL_DAMAGED;
    }
    return scan->is_damaged ? JOURNAL_DAMAGED : JOURNAL_INTACT;
}

void journal_image_scan(struct journal_image *image, const struct journal_owner *owner)
{
    struct scan scan = {.image = image, .owner = owner};

    image->n_entries = 0;
    read_labels(&scan);
    if (image->has_label && !journal_owner_eq(&image->label.owner, owner)) {
        image->finding = JOURNAL_FOREIGN;
        return;
    }
    for (size_t start = 0; start < JOURNAL_LABELS_AT; start += JOURNAL_HALF_BYTES)
        scan_half(&scan, start);
    qsort(image->entries, image->n_entries, sizeof(image->entries[0]), by_number);
    image->finding = judge(&scan);
}

bool journal_image_is_blank(const struct journal_image *image)
{
    return image->file_size <= JOURNAL_FILE_BYTES && is_zero(image->bytes, image->file_size);
}

uint32_t journal_image_first_pending(const struct journal_image *image)
{
    uint32_t first = image->n_entries;

    while (first > 0 && image->entries[first - 1].head.number >
                            image->entries[image->n_entries - 1].head.settled)
        first--;
    return first;
}

struct span journal_image_payload(const struct journal_image *image, uint32_t index)
{
    struct span body = journal_entry_body(image->bytes, image->entries[index].at);

    return span_of(body.data, body.size - (image->has_label ? JOURNAL_SEAL_BYTES : 0));
}

struct journal_image *journal_image_rebuild(const struct journal_image *old,
                                            const struct journal_label *label)
{
    struct journal_image *image = mem_new(1, sizeof(*image));
    struct hash previous = {{0}};
    size_t at = 0;

    for (uint32_t i = journal_image_first_pending(old); i < old->n_entries; i++) {
        const struct span payload = journal_image_payload(old, i);
        size_t room = journal_entry_room(payload.size + JOURNAL_SEAL_BYTES);
        if (at < JOURNAL_HALF_BYTES && at + room > JOURNAL_HALF_BYTES)
            at = JOURNAL_HALF_BYTES;
        if (at + room > JOURNAL_LABELS_AT) {
            free(image);
            return nullptr;
        }
        struct journal_head head = old->entries[i].head;
        head.previous = previous;
        (void)journal_entry_begin(&head, &payload, 1, image->bytes + at);
        previous = journal_entry_finish(label, at, image->bytes + at);
        at += room;
    }
    for (at = JOURNAL_LABELS_AT; at < JOURNAL_FILE_BYTES; at += JOURNAL_PAGE_BYTES)
        journal_label_write(label, image->bytes + at);
    image->file_size = JOURNAL_FILE_BYTES;
    journal_image_scan(image, &label->owner);
    return image;
}
