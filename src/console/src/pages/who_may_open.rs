//! Who may open: the part of a form that says who may open an app or pass a rule.
//!
//! Groups that exist are boxes, or entries of a list. Only a new one is typed, and the page warns of it
//! for as long as it has no members.

use serde::Serialize;
use sojourn_base::config::{Policy, group_name_error, split_groups};
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::{GroupView, UserCounts};
use sojourn_web::WebContext;
use sojourn_web::server::form::Form;

use crate::admin::Admin;

/// Boxes for groups that are not chosen. The others are in the list.
const SPARE_BOXES_MAX: usize = 6;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Who {
    #[default]
    Everyone,
    Only,
    /// Anyone, without a sign-in.
    Public,
    /// No person, only the machines that the rule names.
    Machines,
    /// Nobody: a closed rule.
    Closed,
    /// No single choice says what the rules do.
    Undecided,
}

/// What was chosen.
#[derive(Debug, Clone, Default)]
pub(super) struct Chosen {
    pub who: Who,
    groups: Vec<String>,
    /// New groups, separated by commas.
    typed: String,
}

impl Chosen {
    /// No group means everyone.
    pub fn of(groups: Vec<String>) -> Self {
        Self {
            who: if groups.is_empty() {
                Who::Everyone
            } else {
                Who::Only
            },
            groups,
            typed: String::new(),
        }
    }

    pub fn of_policy(policy: &Policy) -> Self {
        if policy.is_public() {
            Self::without_groups(Who::Public)
        } else if policy.is_closed() {
            Self::without_groups(Who::Closed)
        } else if policy.is_clients_only() {
            Self::without_groups(Who::Machines)
        } else {
            Self::of(policy.groups().map(str::to_owned).collect())
        }
    }

    pub fn without_groups(who: Who) -> Self {
        Self {
            who,
            ..Self::default()
        }
    }

    /// Fields: `who`, `group[]` and `groups`. Without `who`, an empty `groups` means everyone.
    pub fn read(form: &Form) -> Result<Self> {
        let groups: Vec<String> = form.list("group")?.into_iter().map(str::to_owned).collect();
        let typed = form.text("groups")?.trim().to_owned();
        let names_none = groups.is_empty() && split_groups(&typed).next().is_none();
        Ok(match form.text("who")? {
            "everyone" => Self::without_groups(Who::Everyone),
            "undecided" => Self::without_groups(Who::Undecided),
            "public" => Self::without_groups(Who::Public),
            "machines" => Self::without_groups(Who::Machines),
            "closed" => Self::without_groups(Who::Closed),
            "" if names_none && form.is_checked("public") => Self::without_groups(Who::Public),
            "" if names_none => Self::without_groups(Who::Everyone),
            _ => Self {
                who: Who::Only,
                groups,
                typed,
            },
        })
    }

    /// Empty unless only some groups may pass.
    ///
    /// # Errors
    /// `Invalid` for the field `groups`.
    pub fn to_groups(&self) -> Result<Vec<String>> {
        let chosen = self.groups.iter().map(String::as_str);
        let groups = check_names("groups", chosen.chain(split_groups(&self.typed)))?;
        // an empty list would mean everyone
        if !matches!(self.who, Who::Everyone | Who::Public) && groups.is_empty() {
            return Err(Error::Invalid {
                field: "groups",
                message: "Choose at least one group.".into(),
            });
        }
        Ok(groups)
    }
}

/// The names of groups, sorted and each once.
pub(super) fn check_names<'a>(
    field: &'static str,
    names: impl Iterator<Item = &'a str>,
) -> Result<Vec<String>> {
    let check = |name: &str| match group_name_error(name) {
        Some(message) => Err(Error::Invalid { field, message }),
        None => Ok(name.to_owned()),
    };
    let mut names: Vec<String> = names.map(check).collect::<Result<_>>()?;
    names.sort_unstable();
    names.dedup();
    Ok(names)
}

/// What the form shows.
#[derive(Debug, Clone, Serialize)]
pub(super) struct GroupChoice {
    who: Who,
    chosen: Vec<String>,
    /// The number of all approved people.
    everyone: u64,
    boxes: Vec<GroupBox>,
    /// The groups without a box.
    others: Vec<String>,
    typed: String,
    /// How many people the choice lets in.
    people: u64,
    includes_viewer: bool,
    /// How many more it would let in if they had a second factor.
    without_factor: u64,
    /// The chosen groups that may be misspelt.
    empty: Vec<EmptyGroup>,
}

#[derive(Debug, Clone, Serialize)]
struct GroupBox {
    name: String,
    people: u64,
    is_chosen: bool,
}

#[derive(Debug, Clone, Serialize)]
struct EmptyGroup {
    name: String,
    /// A group that differs only in upper and lower case.
    similar: Option<String>,
}

impl GroupChoice {
    pub async fn load(context: &WebContext, admin: &Admin<'_>, chosen: Chosen) -> Result<Self> {
        let settings = &context.identity.settings;
        let known = settings.show_groups().await?;
        Ok(Self::new(
            chosen,
            &known,
            &settings.count_users_by_groups().await?,
            &admin.user.groups,
        ))
    }

    /// Leaves the people without a second factor out of those whom the choice lets in.
    pub async fn require_factor(&mut self, context: &WebContext, admin: &Admin<'_>) -> Result<()> {
        let identity = &context.identity;
        let user_counts = identity.settings.count_users_with_factor().await?;
        let with_factor = user_counts.count_in(&self.chosen);
        self.without_factor = self.people.saturating_sub(with_factor);
        self.people = with_factor;
        let ids = vec![admin.user.id.clone()];
        let viewer = identity.administration.show_people(admin, ids).await?;
        self.includes_viewer &= viewer.iter().any(|it| it.second_factor.is_some());
        Ok(())
    }

    fn new(chosen: Chosen, known: &[GroupView], user_counts: &UserCounts, own: &[String]) -> Self {
        let Chosen { who, groups, typed } = chosen;
        let spare = known.iter().filter(|it| !groups.contains(&it.name));
        let mut spare: Vec<&GroupView> = spare.collect();
        spare.sort_by_key(|group| std::cmp::Reverse(group.members));
        let listed = spare.split_off(spare.len().min(SPARE_BOXES_MAX));
        let mut others: Vec<String> = listed.iter().map(|it| it.name.clone()).collect();
        others.sort_unstable();
        let to_box = |name: &String| GroupBox {
            name: name.clone(),
            people: user_counts.count_in(std::slice::from_ref(name)),
            is_chosen: groups.contains(name),
        };
        let boxes = groups.iter().chain(spare.iter().map(|it| &it.name));
        let is_in_use = |it: &GroupView| it.members > 0 || !it.awaited.is_empty();
        let empty = groups
            .iter()
            .filter(|name| !known.iter().any(|it| it.name == **name && is_in_use(it)));
        let with_similar = |name: &String| {
            let is_similar =
                |it: &&GroupView| it.name != *name && it.name.to_lowercase() == name.to_lowercase();
            EmptyGroup {
                name: name.clone(),
                similar: known.iter().find(is_similar).map(|it| it.name.clone()),
            }
        };
        Self {
            who,
            everyone: user_counts.count_in(&[]),
            boxes: boxes.map(to_box).collect(),
            others,
            typed,
            people: user_counts.count_in(&groups),
            includes_viewer: groups.is_empty() || groups.iter().any(|it| own.contains(it)),
            without_factor: 0,
            empty: empty.map(with_similar).collect(),
            chosen: groups,
        }
    }
}
