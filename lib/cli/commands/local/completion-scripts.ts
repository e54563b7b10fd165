/**
 * Shell completion scripts. Each calls `tenure complete -- words...`, which prints one suggestion per line, with its
 * description after a tab. Names and ids come from the table and are untrusted, so each script has the shell quote what
 * it inserts, and none evaluates its input.
 */

const BASH = `# bash completion for tenure
_tenure() {
  local words=("\${COMP_WORDS[@]:1:COMP_CWORD}") line value
  COMPREPLY=()
  while IFS= read -r line; do
    printf -v value %q "\${line%%$'\\t'*}"
    COMPREPLY+=("$value")
  done < <(tenure complete -- "\${words[@]}" 2>/dev/null)
}
complete -o default -F _tenure tenure`;

/** `compadd` quotes inserted text by default. */
const ZSH = `#compdef tenure
_tenure() {
  local line
  local -a values texts
  while IFS= read -r line; do
    values+=("\${line%%$'\\t'*}")
    texts+=("\${line//$'\\t'/  }")
  done < <(tenure complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)
  if (( $#values )); then compadd -l -d texts -a values; else _default; fi
}
if [[ \${funcstack[1]} == _tenure ]]; then _tenure "$@"; else compdef _tenure tenure; fi`;

/** fish quotes the output of a command substitution. */
const FISH = `# fish completion for tenure
function __tenure_complete
    set -l before (commandline -opc)
    set -l current (commandline -ct)
    tenure complete -- $before[2..-1] "$current" 2>/dev/null
end
complete -c tenure -f -a '(__tenure_complete)'`;

/** PowerShell before 7.3 drops empty arguments, so an empty current word is passed as a pair of quotes. */
const POWERSHELL = `# PowerShell completion for tenure
Register-ArgumentCompleter -Native -CommandName tenure -ScriptBlock {
  param($word, $line, $cursor)
  $words = @($line.CommandElements | Select-Object -Skip 1 |
    Where-Object { $_.Extent.StartOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
  if ($word -eq '') { $words += "''" }
  tenure complete '--' @words 2>$null | ForEach-Object {
    $value, $about = $_ -split "\`t", 2
    $text = $value
    if ($value -notmatch '^[A-Za-z0-9_./=-]+$') {
      $text = "'" + [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($value) + "'"
    }
    [System.Management.Automation.CompletionResult]::new($text, $value, 'ParameterValue', "$value $about")
  }
}`;

export const COMPLETION_SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH, powershell: POWERSHELL } as const;
