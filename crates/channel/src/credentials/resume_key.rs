//! The key with which a node daemon resumes its session at another leader, without munge
//! (docs/internals/nodes.md#sessions).

use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};

const CONTEXT: &[u8] = b"muster resume 1";

/// Lives only in the memory of one daemon. The cluster stores the public half.
pub struct ResumeKey(Ed25519KeyPair);

impl ResumeKey {
    /// `seed` must be random and secret.
    pub fn new(seed: [[u8; 16]; 2]) -> Self {
        Self(Ed25519KeyPair::from_seed_unchecked(seed.as_flattened()).expect("any 32 bytes are a seed"))
    }

    /// The public half.
    pub fn public(&self) -> &[u8] {
        self.0.public_key().as_ref()
    }

    /// The proof that `hello` was sent to the leader that made `challenge`.
    pub fn prove(&self, challenge: &[u8], hello: &[u8]) -> Vec<u8> {
        self.0.sign(&signed_text(challenge, hello)).as_ref().to_vec()
    }

    /// Whether the owner of `public` has made `proof` for these bytes.
    pub fn is_proof(public: &[u8], proof: &[u8], challenge: &[u8], hello: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, public).verify(&signed_text(challenge, hello), proof).is_ok()
    }
}

fn signed_text(challenge: &[u8], hello: &[u8]) -> Vec<u8> {
    [CONTEXT, &(challenge.len() as u64).to_be_bytes(), challenge, hello].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_holds_for_one_key_one_challenge_and_one_hello() {
        let (key, other) = (ResumeKey::new([[1; 16]; 2]), ResumeKey::new([[2; 16]; 2]));
        let proof = key.prove(b"now", b"hello");
        assert!(ResumeKey::is_proof(key.public(), &proof, b"now", b"hello"));
        assert!(!ResumeKey::is_proof(other.public(), &proof, b"now", b"hello"));
        assert!(!ResumeKey::is_proof(key.public(), &proof, b"later", b"hello"));
        assert!(!ResumeKey::is_proof(key.public(), &proof, b"now", b"hallo"));
        assert!(!ResumeKey::is_proof(key.public(), &proof, b"nowh", b"ello"));
        assert!(!ResumeKey::is_proof(b"", &proof, b"now", b"hello"));
    }
}
