//! Sets of small numbers.

/// A set of small numbers, such as cores or devices. Number `i` is bit `i % 8` of byte `i / 8`, as in durable rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BitSet {
    words: Vec<u64>,
}

impl BitSet {
    /// The numbers `0..count`.
    pub fn first(count: u32) -> Self {
        let rest = Some((1 << (count % 64)) - 1).filter(|bits| *bits != 0);
        Self { words: std::iter::repeat_n(u64::MAX, count as usize / 64).chain(rest).collect() }
    }

    /// From the bytes of a durable row.
    pub fn from_bytes(bytes: &[u8]) -> Self {
        let words = bytes.chunks(8).map(|chunk| {
            let mut word = [0u8; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            u64::from_le_bytes(word)
        });
        let mut set = Self { words: words.collect() };
        set.trim();
        set
    }

    /// In canonical form: without zero bytes at the end.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes: Vec<u8> = self.words.iter().flat_map(|word| word.to_le_bytes()).collect();
        while bytes.last() == Some(&0) {
            bytes.pop();
        }
        bytes
    }

    /// Adds `bit`.
    pub fn insert(&mut self, bit: u32) {
        let word = (bit / 64) as usize;
        if self.words.len() <= word {
            self.words.resize(word + 1, 0);
        }
        self.words[word] |= 1 << (bit % 64);
    }

    /// Removes `bit`.
    pub fn remove(&mut self, bit: u32) {
        if let Some(word) = self.words.get_mut((bit / 64) as usize) {
            *word &= !(1 << (bit % 64));
        }
        self.trim();
    }

    /// Whether `bit` is in the set.
    pub fn contains(&self, bit: u32) -> bool {
        self.words.get((bit / 64) as usize).is_some_and(|word| word & (1 << (bit % 64)) != 0)
    }

    /// How many numbers are in the set.
    pub fn len(&self) -> u32 {
        self.words.iter().map(|word| word.count_ones()).sum()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Ascending.
    pub fn iter(&self) -> impl Iterator<Item = u32> + '_ {
        self.words.iter().enumerate().flat_map(|(at, word)| {
            let base = at as u32 * 64;
            (0..64).filter(move |bit| word & (1 << bit) != 0).map(move |bit| base + bit)
        })
    }

    /// Whether all of `self` is in `other`.
    pub fn is_subset(&self, other: &BitSet) -> bool {
        self.words.iter().enumerate().all(|(at, word)| word & !other.word(at) == 0)
    }

    /// Whether they have a common number.
    pub fn intersects(&self, other: &BitSet) -> bool {
        self.words.iter().enumerate().any(|(at, word)| word & other.word(at) != 0)
    }

    /// Adds all of `other`.
    pub fn add(&mut self, other: &BitSet) {
        if self.words.len() < other.words.len() {
            self.words.resize(other.words.len(), 0);
        }
        for (at, word) in other.words.iter().enumerate() {
            self.words[at] |= word;
        }
    }

    /// Removes all of `other`.
    pub fn subtract(&mut self, other: &BitSet) {
        for (at, word) in self.words.iter_mut().enumerate() {
            *word &= !other.word(at);
        }
        self.trim();
    }

    /// The numbers that both have.
    pub fn common(&self, other: &BitSet) -> BitSet {
        let mut set = Self { words: self.words.iter().zip(&other.words).map(|(own, other)| own & other).collect() };
        set.trim();
        set
    }

    fn word(&self, at: usize) -> u64 {
        self.words.get(at).copied().unwrap_or(0)
    }

    fn trim(&mut self) {
        while self.words.last() == Some(&0) {
            self.words.pop();
        }
    }
}

impl FromIterator<u32> for BitSet {
    fn from_iter<I: IntoIterator<Item = u32>>(bits: I) -> Self {
        let mut set = Self::default();
        bits.into_iter().for_each(|bit| set.insert(bit));
        set
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_canonical() {
        let mut set = BitSet::from_bytes(&[0b101, 0, 0]);
        assert_eq!(set.to_bytes(), vec![0b101]);
        set.insert(70);
        set.remove(70);
        assert_eq!(set.to_bytes(), vec![0b101]);
        assert_eq!(set.iter().collect::<Vec<_>>(), vec![0, 2]);
    }
}
