// The addresses of pages, as in ?leases&prefix=jobs%2F and ?approval=deploy%2F3fa9.
//
// They are in the query, because a browser does not send what follows a # to the proxy that signs
// people in, which then could not lead them back to it.

import { queryOf } from "./api.js";

export function address(view, { name, ...params } = {}) {
  return `?${[queryOf({ [view]: name }) || view, queryOf(params)].filter(Boolean).join("&")}`;
}

// [view, params].
export function readAddress({ search }) {
  const [[view, name] = [], ...params] = new URLSearchParams(search);
  return [view, Object.fromEntries(name ? [["name", name], ...params] : params)];
}
