//! People query: the search, filter, order and page of the list of people, as its URL has them.
//!
//! Pages that lead back to the list carry this query in their parameter `list`.

use sojourn_base::error::Result;
use sojourn_identity::{PeopleFilter, PeopleOrder, PeopleSearch};
use sojourn_web::server::form::Form;

use super::{PEOPLE_PATH, encode_query};

const ORDERS: [(&str, PeopleOrder); 5] = [
    ("", PeopleOrder::Name),
    ("email", PeopleOrder::Email),
    ("seen", PeopleOrder::LastSignIn),
    ("newest", PeopleOrder::Newest),
    ("oldest", PeopleOrder::Oldest),
];

#[derive(Debug, Clone, Default)]
pub(super) struct PeopleQuery {
    pub search: PeopleSearch,
    /// The number of pages before this one.
    pub skipped_pages: u32,
}

impl PeopleQuery {
    /// Reads `q`, `sort`, `page` (from 1), `after`, and the parameters of [`PeopleFilter`].
    pub fn parse(query: &Form) -> Result<Self> {
        let after = query.text("after")?.to_owned();
        let sort = if after.is_empty() {
            query.text("sort")?
        } else {
            "email"
        };
        let order = ORDERS.iter().find(|(name, _)| *name == sort);
        Ok(Self {
            search: PeopleSearch {
                text: query.text("q")?.trim().to_owned(),
                filter: PeopleFilter::from_parameters(|name| query.text(name))?,
                order: order.map(|(_, order)| *order).unwrap_or_default(),
                after,
            },
            skipped_pages: query
                .text("page")?
                .parse::<u32>()
                .map_or(0, |page| page.saturating_sub(1)),
        })
    }

    /// The list from which the admin came: the field `list`, or the search `q`.
    pub fn of_origin(form: &Form) -> Result<Self> {
        let mut query = Self::parse(&Form::parse(form.text("list")?.as_bytes())?)?;
        if form.has_field("q") {
            form.text("q")?.clone_into(&mut query.search.text);
        }
        Ok(query)
    }

    pub fn sort(&self) -> &'static str {
        let order = ORDERS.iter().find(|(_, order)| *order == self.search.order);
        order.map_or("", |(name, _)| name)
    }

    /// The query string, without empty parameters.
    pub fn encode(&self) -> String {
        let page = Some(u64::from(self.skipped_pages) + 1).filter(|page| *page > 1);
        let own = [
            ("q", self.search.text.clone()),
            ("sort", self.sort().to_owned()),
            ("after", self.search.after.clone()),
            (
                "page",
                page.map(|page| page.to_string()).unwrap_or_default(),
            ),
        ];
        let all = self.search.filter.to_parameters().into_iter().chain(own);
        let pairs: Vec<String> = all
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| format!("{name}={}", encode_query(&value).replace("%2D", "-")))
            .collect();
        pairs.join("&")
    }

    pub fn href(&self) -> String {
        format!("{PEOPLE_PATH}?{}", self.encode())
            .trim_end_matches('?')
            .to_owned()
    }

    /// The URL of the first page after a change of the search.
    pub fn href_with(&self, change: impl FnOnce(&mut PeopleSearch)) -> String {
        let mut search = self.search.clone();
        search.after.clear();
        change(&mut search);
        Self {
            search,
            skipped_pages: 0,
        }
        .href()
    }
}
