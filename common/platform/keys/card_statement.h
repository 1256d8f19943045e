/*
 * card_statement - the bytes that a card's key signs, for a signer that is not a key file.
 */
#ifndef APM2_CARD_STATEMENT_H
#define APM2_CARD_STATEMENT_H

#include "common/platform/keys/card.h"

/* The tag, a zero byte, and the card's canonical form without `signature`. The caller frees it. */
uint8_t *card_statement(const struct card *card, size_t *ret_size);

#endif
