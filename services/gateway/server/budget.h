/*
 * budget - counts what each exchange takes of its caller's limits. flow.h has the rules.
 */
#ifndef APM2_GATEWAY_BUDGET_H
#define APM2_GATEWAY_BUDGET_H

#include "services/gateway/server/exchange_state.h"

void budget_attach(struct exchange *exchange, struct caller *caller);
/* It has no caller afterwards. May be repeated. */
void budget_detach(struct exchange *exchange);

void budget_set(struct exchange *exchange, enum charge_kind kind, uint64_t n_bytes);
void budget_move(struct exchange *exchange, enum charge_kind kind, enum flow_account account);
bool budget_fits(const struct exchange *exchange, enum flow_account account, uint64_t n_bytes);
/* It no longer counts as a request under way. */
void budget_end_request(struct exchange *exchange);

void budget_enqueue(struct exchange *exchange, enum flow_queue queue);
/* Does nothing unless it is in a queue. */
void budget_dequeue(struct exchange *exchange);

#endif
