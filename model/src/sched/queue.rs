//! Jobs that could start, in order.
//!
//! ```text
//! partition ─► jobs that are alike in what they request ─► user, account and QOS ─► class ─► jobs by priority
//! ```
//!
//! All jobs of a class can start, or none of them. A whole group of classes is skipped if not even the least that they
//! request is free, and those of one owner in it if that is over a limit of their association or QOS. So a cycle looks at
//! a few jobs, however many wait.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use crate::policy::priority::Course;
use crate::resources::JobClass;
use crate::sched::demand::{Alike, Demand};
use crate::sched::pending_reason::PendingReason;
use crate::sched::timeline::Time;

/// Jobs that have waited for less are considered in order of submission, seconds.
const YOUNG_S: Time = 600;

/// The order of jobs in one partition: the smallest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// See [`QueuePriority::value`](crate::policy::priority::QueuePriority::value).
    pub(super) priority: Reverse<i64>,
    /// The order of submission.
    pub(super) sluid: u64,
    /// The time of submission.
    pub(super) since: Time,
}

impl Rank {
    fn plus(self, more: i64) -> Self {
        Self { priority: Reverse(self.priority.0.saturating_add(more)), ..self }
    }
}

/// Where jobs may look for nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Scope {
    pub(super) partition: String,
    /// Id of the reservation that they use; 0: none.
    pub(super) reservation: u32,
}

/// What comes before any priority (Slurm's "Scheduling Configuration Guide"): the highest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Tier {
    /// Whether the job names a reservation.
    pub(super) has_reservation: bool,
    /// `PriorityTier`
    pub(super) partition: u32,
}

/// One partition of a class that admits it, without a reservation or within one.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Place {
    pub(super) scope: Scope,
    pub(super) tier: Tier,
    /// What the factors of the class add to the ranks of its jobs here, without fair share.
    pub(super) offset: i64,
    /// Its position among the places of the class.
    pub(super) number: usize,
    pub(super) demand: Demand,
}

/// Those whose jobs have the same fair share, limits and course: user, account, QOS, first partition, granted values, course.
type OwnerKey = (u32, String, String, String, [bool; 4], Course);

/// The number of a class in the queue. Jobs whose priority changes with time in another way are in a queue of their own.
pub(super) fn queue_number(class: u64, course: Course) -> u64 {
    class << 2 | course as u64
}

pub(super) fn course_of(number: u64) -> Course {
    match number & 3 {
        0 => Course::Rising,
        1 => Course::Steady,
        _ => Course::Fixed,
    }
}

/// Jobs with the same request.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ClassQueue {
    pub(super) class: Arc<JobClass>,
    /// The same for classes with the same [`OwnerKey`].
    owner: u32,
    course: Course,
    pub(super) places: Vec<Place>,
    /// Why it has no places.
    pub(super) denial: Option<PendingReason>,
    jobs: BTreeSet<Rank>,
}

/// Where the jobs of a class may start, or why nowhere.
pub(super) type Admission = Result<Vec<Place>, PendingReason>;

impl ClassQueue {
    pub(super) fn sluids(&self) -> impl Iterator<Item = u64> {
        self.jobs.iter().map(|rank| rank.sluid)
    }

    fn place(&self, scope: &Scope) -> Option<&Place> {
        self.places.iter().find(|place| place.scope == *scope)
    }
}

/// Classes that are alike.
#[derive(Clone, Debug, PartialEq)]
struct Group {
    least: Demand,
    owners: BTreeMap<u32, OwnedClasses>,
    /// The first job of each owner with its fair share, and the owner. By course, because only then their order lasts.
    heads: BTreeMap<Course, BTreeSet<(Rank, u32)>>,
}

/// Those of one owner.
#[derive(Clone, Debug, PartialEq)]
struct OwnedClasses {
    course: Course,
    least: Demand,
    /// The first job of each class with the offset of its place, and the class.
    heads: BTreeSet<(Rank, u64)>,
}

impl Group {
    /// A class has another first job, or none. `bonus`: of its owner.
    fn change(&mut self, place: &Place, number: u64, queue: &ClassQueue, bonus: i64, (before, after): Heads) {
        let (owner, course) = (queue.owner, queue.course);
        let owned = self.owners.entry(owner);
        let owned = owned.or_insert_with(|| OwnedClasses { course, least: place.demand, heads: BTreeSet::new() });
        owned.least = owned.least.or(place.demand);
        let was_first = owned.heads.first().copied();
        owned.heads.extend(after.map(|rank| (rank.plus(place.offset), number)));
        if let Some(rank) = before {
            owned.heads.remove(&(rank.plus(place.offset), number));
        }
        let is_first = owned.heads.first().copied();
        if is_first.is_none() {
            self.owners.remove(&owner);
        }
        let heads = self.heads.entry(course).or_default();
        if let Some((rank, _)) = was_first {
            heads.remove(&(rank.plus(bonus), owner));
        }
        heads.extend(is_first.map(|(rank, _)| (rank.plus(bonus), owner)));
    }

    fn is_empty(&self) -> bool {
        self.owners.is_empty()
    }
}

/// The first job of a class before a change, and after it.
type Heads = (Option<Rank>, Option<Rank>);

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    pub(super) classes: BTreeMap<u64, ClassQueue>,
    /// Their numbers, with the number of classes.
    owners: BTreeMap<OwnerKey, (u32, u32)>,
    last_owner: u32,
    /// The fair share of each owner, in the unit of ranks; 0 is left out.
    bonuses: BTreeMap<u32, i64>,
    /// What rising priorities have gained.
    risen: i64,
    scopes: BTreeMap<Scope, BTreeMap<Alike, Group>>,
}

impl Queue {
    /// Adds a class without jobs. `bonus`: its fair share, in the unit of ranks.
    pub(super) fn add_class(&mut self, number: u64, class: Arc<JobClass>, admission: Admission, bonus: i64) {
        let course = course_of(number);
        let last = &mut self.last_owner;
        let (owner, classes) = self.owners.entry(owner_key(&class, course)).or_insert_with(|| {
            *last = last.wrapping_add(1);
            (*last, 0)
        });
        *classes += 1;
        if *classes == 1 && bonus != 0 && course != Course::Fixed {
            self.bonuses.insert(*owner, bonus);
        }
        let (places, denial) = split(admission);
        self.classes.insert(number, ClassQueue { class, owner: *owner, course, places, denial, jobs: BTreeSet::new() });
    }

    /// Gives a class other places, at a cost that does not grow with its jobs. Returns whether it has another denial now.
    pub(super) fn readmit(&mut self, number: u64, admission: Admission) -> bool {
        let (places, denial) = split(admission);
        let Some(class) = self.classes.get_mut(&number) else { return false };
        let (first, has_moved) = (class.jobs.first().copied(), class.places != places);
        let has_other_denial = class.denial != denial;
        class.denial = denial;
        if has_moved {
            self.move_head(number, (first, None));
            self.classes.entry(number).and_modify(|class| class.places = places);
            self.move_head(number, (None, first));
        }
        has_other_denial
    }

    /// Whether any job has a place.
    pub(super) fn has_turns(&self) -> bool {
        self.scopes.values().any(|groups| !groups.is_empty())
    }

    pub(super) fn insert(&mut self, class: u64, rank: Rank) {
        self.change(class, |jobs| jobs.insert(rank));
    }

    /// Removes a job, and its class with the last one.
    pub(super) fn remove(&mut self, class: u64, rank: Rank) {
        self.change(class, |jobs| jobs.remove(&rank));
        if self.classes.get(&class).is_some_and(|queue| queue.jobs.is_empty()) {
            self.remove_class(class);
        }
    }

    fn remove_class(&mut self, number: u64) {
        let Some(queue) = self.classes.remove(&number) else { return };
        let key = owner_key(&queue.class, queue.course);
        if let Some((owner, classes)) = self.owners.get_mut(&key) {
            *classes -= 1;
            if *classes == 0 {
                self.bonuses.remove(owner);
                self.owners.remove(&key);
            }
        }
    }

    /// Jobs have gained age.
    pub(super) fn rise_to(&mut self, risen: i64) {
        self.risen = risen;
    }

    /// Fair share was computed again. `bonus_of`: that of a class, in the unit of ranks.
    pub(super) fn share_again(&mut self, bonus_of: impl Fn(&JobClass) -> i64) {
        self.bonuses.clear();
        for queue in self.classes.values().filter(|queue| queue.course != Course::Fixed) {
            self.bonuses.entry(queue.owner).or_insert_with(|| bonus_of(&queue.class));
        }
        self.bonuses.retain(|_, bonus| *bonus != 0);
        for group in self.scopes.values_mut().flat_map(BTreeMap::values_mut) {
            group.heads.clear();
            for (owner, owned) in &group.owners {
                let bonus = self.bonuses.get(owner).copied().unwrap_or(0);
                let first = owned.heads.first().map(|(rank, _)| (rank.plus(bonus), *owner));
                group.heads.entry(owned.course).or_default().extend(first);
            }
        }
    }

    fn bonus(&self, owner: u32) -> i64 {
        self.bonuses.get(&owner).copied().unwrap_or(0)
    }

    /// The place of a job among all others now. `rank` includes the offset of the place.
    fn position(&self, queue: &ClassQueue, place: &Place, rank: Rank) -> Position {
        let risen = if queue.course == Course::Rising { self.risen } else { 0 };
        (Reverse(place.tier), rank.plus(self.bonus(queue.owner).saturating_add(risen)), place.number)
    }

    fn change(&mut self, number: u64, change: impl FnOnce(&mut BTreeSet<Rank>) -> bool) {
        let Some(class) = self.classes.get_mut(&number) else { return };
        let before = class.jobs.first().copied();
        change(&mut class.jobs);
        let after = class.jobs.first().copied();
        if before != after {
            self.move_head(number, (before, after));
        }
    }

    fn move_head(&mut self, number: u64, (before, after): Heads) {
        let Some(class) = self.classes.get(&number) else { return };
        for place in &class.places {
            let groups = self.scopes.entry(place.scope.clone()).or_default();
            let alike = place.demand.alike();
            let group = groups.entry(alike);
            let group =
                group.or_insert_with(|| Group { least: place.demand, owners: BTreeMap::new(), heads: BTreeMap::new() });
            group.least = group.least.or(place.demand);
            let bonus = self.bonuses.get(&class.owner).copied().unwrap_or(0);
            group.change(place, number, class, bonus, (before, after));
            if group.is_empty() {
                groups.remove(&alike);
            }
        }
    }

    /// The same job in each of its partitions.
    pub(super) fn turns(&self, class: u64, rank: Rank) -> Vec<Turn<'_>> {
        let Some(queue) = self.classes.get(&class) else { return Vec::new() };
        let position = |place: &Place| self.position(queue, place, rank.plus(place.offset));
        let places = queue.places.iter();
        places.map(|place| Turn { position: position(place), sluid: rank.sluid, class, queue, place }).collect()
    }

    /// All jobs in order, each once for each of its partitions.
    pub(super) fn walk(&self, order: Order) -> Walk<'_> {
        self.walk_in(order, |_| true)
    }

    /// The same in some of the scopes.
    pub(super) fn walk_in(&self, order: Order, is_wanted: impl Fn(&Scope) -> bool) -> Walk<'_> {
        let mut walk = Walk { queue: self, order, heads: BinaryHeap::new(), groups: Vec::new() };
        for (scope, groups) in self.scopes.iter().filter(|(scope, groups)| !groups.is_empty() && is_wanted(scope)) {
            for group in groups.values() {
                walk.groups.push((scope, group));
                let at = walk.groups.len() - 1;
                group.heads.values().for_each(|heads| walk.push_owner(at, heads.first()));
            }
        }
        walk
    }
}

/// The order in which jobs of all partitions are considered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// By `PriorityTier`, priority, and submission.
    Priority,
    /// By `PriorityTier`. Then those that were submitted until this time, by priority. Then those with short time limits,
    /// by powers of two.
    Shortest(Time),
    /// At this time: by `PriorityTier` and priority, then those that have waited for longest, by powers of two. Of those
    /// that have waited about equally long, the smallest comes first.
    Waited(Time),
}

/// What decides before the position: the smallest first.
type Preference = (Reverse<Tier>, Reverse<i64>, u8, u8);

impl Order {
    /// `least`: the least demand of the job's group.
    fn preference(self, place: &Place, rank: Rank, least: &Demand) -> Preference {
        match self {
            Self::Priority => Preference::default(),
            Self::Shortest(until) if rank.since <= until => (Reverse(place.tier), Reverse(0), 0, 0),
            Self::Shortest(_) => (Reverse(place.tier), Reverse(0), 1, least.alike().0),
            Self::Waited(now) => {
                let steps = now.saturating_sub(rank.since) / YOUNG_S;
                let age = (Time::BITS - steps.leading_zeros()) as u8;
                (Reverse(place.tier), rank.priority, u8::MAX - age, if age == 0 { 0 } else { least.size })
            }
        }
    }
}

/// The place of a job in the queue: `PriorityTier`, rank, and number of the partition.
pub(super) type Position = (Reverse<Tier>, Rank, usize);

/// One job in one of its partitions.
#[derive(Clone, Copy, Debug)]
pub(super) struct Turn<'q> {
    pub(super) position: Position,
    pub(super) sluid: u64,
    /// Number of its class.
    pub(super) class: u64,
    pub(super) queue: &'q ClassQueue,
    pub(super) place: &'q Place,
}

/// Whose first job it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum First {
    OfOwner,
    OfClass,
    OfNone,
}

/// The next job: its order, its group, its class, whose first job it is, and its rank with the offset of its place.
type Head = Reverse<((Preference, Position), usize, u64, First, Rank)>;

/// See [`Queue::walk`].
pub(super) struct Walk<'q> {
    queue: &'q Queue,
    order: Order,
    heads: BinaryHeap<Head>,
    groups: Vec<(&'q Scope, &'q Group)>,
}

/// What a walk leaves out.
pub(super) trait Skip {
    /// Jobs of this scope with at least this demand.
    fn is_hopeless(&self, scope: &Scope, demand: &Demand) -> bool;
    /// Jobs of the owner of this class, with at least this demand.
    fn is_at_limit(&self, scope: &Scope, queue: &ClassQueue, least: &Demand) -> bool;
    /// All jobs of a class in one of its partitions.
    fn is_closed(&self, class: u64, queue: &ClassQueue, place: &Place) -> bool;
}

impl<'q> Walk<'q> {
    /// The next job that is not left out.
    pub(super) fn next(&mut self, skip: &impl Skip) -> Option<Turn<'q>> {
        loop {
            let Reverse(((_, position), at, class, first, rank)) = self.heads.pop()?;
            let (scope, group) = self.groups[at];
            let queue = self.queue.classes.get(&class)?;
            if first != First::OfNone && skip.is_hopeless(scope, &group.least) {
                continue;
            }
            let owned = group.owners.get(&queue.owner);
            if first == First::OfOwner {
                let (heads, this) = (group.heads.get(&queue.course), rank.plus(self.queue.bonus(queue.owner)));
                let after = (Excluded((this, queue.owner)), Unbounded);
                self.push_owner(at, heads.and_then(|heads| heads.range(after).next()));
                if owned.is_some_and(|owned| skip.is_at_limit(scope, queue, &owned.least)) {
                    continue;
                }
            }
            if first != First::OfNone {
                let next = owned.and_then(|owned| owned.heads.range((Excluded((rank, class)), Unbounded)).next());
                next.into_iter().for_each(|(rank, class)| self.push(at, *rank, *class, First::OfClass));
            }
            let place = queue.place(scope)?;
            if skip.is_closed(class, queue, place) || skip.is_hopeless(scope, &place.demand) {
                continue;
            }
            let later = queue.jobs.range((Excluded(rank.plus(place.offset.saturating_neg())), Unbounded));
            // Sums saturate, so only the comparison guarantees progress.
            if let Some(next) = later.map(|next| next.plus(place.offset)).find(|next| *next > rank) {
                self.push(at, next, class, First::OfNone);
            }
            return Some(Turn { position, sluid: rank.sluid, class, queue, place });
        }
    }

    /// The first job of an owner.
    fn push_owner(&mut self, at: usize, head: Option<&(Rank, u32)>) {
        let first = head.and_then(|(_, owner)| self.groups[at].1.owners.get(owner)?.heads.first());
        if let Some((rank, class)) = first {
            self.push(at, *rank, *class, First::OfOwner);
        }
    }

    fn push(&mut self, at: usize, rank: Rank, class: u64, first: First) {
        let (scope, group) = self.groups[at];
        let Some(queue) = self.queue.classes.get(&class) else { return };
        let Some(place) = queue.place(scope) else { return };
        let position = self.queue.position(queue, place, rank);
        let preference = self.order.preference(place, position.1, &group.least);
        self.heads.push(Reverse(((preference, position), at, class, first, rank)));
    }
}

fn split(admission: Admission) -> (Vec<Place>, Option<PendingReason>) {
    admission.map_or_else(|denial| (Vec::new(), Some(denial)), |places| (places, None))
}

fn owner_key(class: &JobClass, course: Course) -> OwnerKey {
    let partition = class.partitions.first().cloned().unwrap_or_default();
    (class.user, class.account.clone(), class.qos.clone(), partition, class.granted_key(), course)
}
