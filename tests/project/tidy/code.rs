//! Reads the paths, modules and tests of a Rust file from its tokens. It skips comments and strings,
//! but reads the arguments of macros.

use proc_macro2::{Delimiter, TokenStream, TokenTree};

/// The names in one file.
#[derive(Default)]
pub struct Code {
    /// Every path, such as `a::b::c` or a single word. `a::{b, c}` counts as `a::b` and `a::c`.
    pub paths: Vec<String>,
    /// The paths in a `use`, each with whether it is re-exported.
    pub imports: Vec<(String, bool)>,
    /// The modules that have a file of their own: `a/b` for `mod a { mod b; }`.
    pub modules: Vec<String>,
    /// The functions that are tests.
    pub tests: Vec<String>,
}

impl Code {
    pub fn read(text: &str) -> Self {
        let mut code = Self::default();
        let tokens: TokenStream = text.parse().expect("a Rust file has valid tokens");
        code.paths = paths("", tokens.clone());
        code.items("", tokens);
        code
    }

    /// The same without the module of tests at the end of the file.
    pub fn of_product(text: &str) -> Self {
        Self::read(text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default())
    }

    fn items(&mut self, folder: &str, tokens: TokenStream) {
        let tokens: Vec<_> = tokens.into_iter().collect();
        let word = |at: usize| match tokens.get(at) {
            Some(TokenTree::Group(_)) | None => String::new(),
            Some(token) => token.to_string(),
        };
        let (mut is_test, mut file) = (false, None);
        for (at, token) in tokens.iter().enumerate() {
            let back = |steps| word(at.wrapping_sub(steps));
            match (token, word(at).as_str()) {
                (TokenTree::Group(group), _) if back(1) == "#" => {
                    let first = paths("", group.stream()).into_iter().next();
                    is_test |= matches!(first.as_deref(), Some("test" | "tokio::test"));
                    if first.as_deref() == Some("path") {
                        let text = group.stream().to_string();
                        file = text.split('"').nth(1).map(|it| it.replace("/mod.rs", ""));
                    }
                }
                (TokenTree::Group(group), _) if back(2) == "mod" => {
                    self.items(&format!("{folder}{}/", back(1)), group.stream());
                }
                (TokenTree::Group(group), _) => self.items(folder, group.stream()),
                (_, ";") if back(2) == "mod" => {
                    let name = file.take().unwrap_or_else(|| back(1));
                    self.modules.push(format!("{folder}{name}"));
                }
                (_, "fn") if std::mem::take(&mut is_test) => self.tests.push(word(at + 1)),
                (_, "use") => {
                    let tree = tokens[at + 1..].iter().take_while(|it| it.to_string() != ";");
                    let is_public = back(1) == "pub" || back(2) == "pub";
                    let imported = paths("", tree.cloned().collect()).into_iter();
                    self.imports.extend(imported.map(|path| (path, is_public)));
                }
                _ => {}
            }
        }
    }
}

/// Returns the paths in these tokens. `prefix` is the path before the braces around them.
fn paths(prefix: &str, tokens: TokenStream) -> Vec<String> {
    let (mut found, mut path) = (Vec::new(), prefix.to_owned());
    for token in tokens {
        let is_open = path.ends_with("::");
        match token {
            TokenTree::Punct(mark) if mark.as_char() == ':' && !path.is_empty() => path.push(':'),
            TokenTree::Ident(name) if is_open => path += &name.to_string(),
            TokenTree::Group(tree) if is_open && tree.delimiter() == Delimiter::Brace => {
                found.extend(paths(&std::mem::take(&mut path), tree.stream()));
            }
            other => {
                found.push(std::mem::take(&mut path));
                match other {
                    TokenTree::Ident(name) => path = name.to_string(),
                    TokenTree::Group(group) => found.extend(paths("", group.stream())),
                    TokenTree::Punct(mark) if mark.as_char() == ',' => prefix.clone_into(&mut path),
                    _ => {}
                }
            }
        }
    }
    found.extend((path != prefix).then_some(path));
    found
        .iter()
        .map(|path| path.trim_end_matches(':').to_owned())
        .filter(|it| !it.is_empty())
        .collect()
}

#[test]
fn names_are_found_in_code_alone() {
    let code = Code::read(
        "//! tokio\npub(crate) use a::{b::{C, D,}, e}; mod m { mod n; } /* mod x; */
         #[tokio::test] async fn t() { f!(\"y::z\", g::h) } fn u(v: w::W) {}",
    );
    assert_eq!(code.imports, ["a::b::C", "a::b::D", "a::e"].map(|path| (path.into(), true)));
    assert_eq!((code.modules, code.tests), (vec!["m/n".into()], vec!["t".into()]));
    let is_named = |path: &str| code.paths.iter().any(|it| it == path);
    assert!(is_named("g::h") && is_named("w::W") && !is_named("y::z") && !is_named("tokio"));
}
