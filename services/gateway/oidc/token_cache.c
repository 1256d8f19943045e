#include "services/gateway/oidc/token_cache.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"

constexpr unsigned TAIL_BYTES = 32;

struct cached_token {
    struct token_meaning meaning;
    uint64_t hash;
    size_t size;
    char text[]; /* the token, and then the subject */
};

/* Of the signature's end. Only a holder of the token knows that, so the comparison that follows a
 * match need not take constant time. */
static uint64_t hash_of(const struct token_cache *cache, struct span token)
{
    const size_t size = token.size < TAIL_BYTES ? token.size : TAIL_BYTES;
    uint64_t hash;

    (void)crypto_shorthash((uint8_t *)&hash, token.data + token.size - size, size, cache->key);
    return hash;
}

const struct token_meaning *token_cache_find(const struct token_cache *cache, struct span token,
                                             uint64_t now_ms)
{
    const uint64_t hash = hash_of(cache, token);

    for (uint32_t way = 0; way < TOKEN_CACHE_WAYS; way++) {
        const struct cached_token *entry = cache->sets[hash % TOKEN_CACHE_SETS][way];
        if (entry != nullptr && entry->hash == hash && now_ms < entry->meaning.ends_ms &&
            span_eq(token, span_of(entry->text, entry->size)))
            return &entry->meaning;
    }
    return nullptr;
}

static void forget(struct cached_token **entry)
{
    if (*entry != nullptr)
        sodium_memzero((*entry)->text, (*entry)->size);
    free(*entry);
    *entry = nullptr;
}

const struct token_meaning *token_cache_add(struct token_cache *cache, struct span token,
                                            const struct token_meaning *meaning)
{
    const size_t subject_size = strlen(meaning->subject) + 1;
    struct cached_token *entry = mem_new(1, sizeof(*entry) + token.size + subject_size);

    *entry = (struct cached_token){*meaning, hash_of(cache, token), token.size};
    memcpy(entry->text, token.data, token.size);
    entry->meaning.subject = memcpy(entry->text + token.size, meaning->subject, subject_size);

    struct cached_token **set = cache->sets[entry->hash % TOKEN_CACHE_SETS];
    forget(&set[TOKEN_CACHE_WAYS - 1]);
    for (uint32_t way = TOKEN_CACHE_WAYS - 1; way > 0; way--)
        set[way] = set[way - 1];
    set[0] = entry;
    return &entry->meaning;
}

void token_cache_clear(struct token_cache *cache)
{
    for (uint32_t set = 0; set < TOKEN_CACHE_SETS; set++)
        for (uint32_t way = 0; way < TOKEN_CACHE_WAYS; way++)
            forget(&cache->sets[set][way]);
}
