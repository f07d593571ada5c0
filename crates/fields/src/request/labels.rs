//! Whose job it is, and its labels.

use muster_dialect::mail;
use muster_dialect::options::Opt;
use muster_dialect::options::Takes::Required;
use muster_proto::durable::{JobField, JobSpec};

use super::field::{ALL, Input, ONLY_SHOWN, RequestField, option};
use super::json_form::JsonForm;
use super::lua_member::lua_text;
use super::option_error::OptionError;

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::short('A', "account", Required).about("name", "charge the job to this account"))
        .inherited()
        .lua(lua_text!("account", Account, policy.account))
        .json("account", JsonForm::Text)
        .variables(&["SBATCH_ACCOUNT", "SALLOC_ACCOUNT", "SLURM_ACCOUNT"])
        .text(|job| &mut job.policy.account)
        .update(&["A[ccount]"], JobField::Account),
    option(ALL, Opt::long("comment", Required).about("text", "a comment of any kind"))
        .inherited()
        .lua(lua_text!("comment", Comment, comment))
        .json("comment", JsonForm::Text)
        .text(|job| &mut job.comment)
        .update(&["Com[ment]"], JobField::Comment),
    option(ALL, Opt::long("context", Required).about("context", "ask the site's filter for this SELinux context"))
        .json("selinux_context", JsonForm::Text)
        .text(|job| &mut job.exec.task_options.get_or_insert_default().requested_context),
    option(ALL, Opt::long("extra", Required).about("text", "text that node filters may use"))
        .lua(lua_text!("extra", Extra, extra))
        .json("extra", JsonForm::Text)
        .text(|job| &mut job.extra)
        .update(&["Ext[ra]"], JobField::Extra),
    option(ALL, Opt::short('J', "job-name", Required).about("name", "name of the job"))
        .inherited()
        .lua(lua_text!("name", Name, name))
        .json("name", JsonForm::Text)
        .variables(&["SBATCH_JOB_NAME", "SLURM_JOB_NAME"])
        .text(|job| &mut job.name)
        .update(&["JobN[ame]", "Na[me]"], JobField::Name),
    option(ALL, Opt::long("mail-type", Required).about("events", "tell by mail of these events"))
        .spelt_if_absent("NONE")
        .parsed(mail_types)
        .update(&["MailT[ype]"], JobField::MailTypes),
    option(ALL, Opt::long("mail-user", Required).about("user", "who gets that mail"))
        .lua(lua_text!("mail_user", MailUser, notify.mail_user))
        .json("mail_user", JsonForm::Text)
        .text(|job| &mut job.notify.mail_user)
        .update(&["MailU[ser]"], JobField::MailUser),
    option(ALL, Opt::long("mcs-label", Required).about("label", "label of multi-category security").met(ONLY_SHOWN))
        .inherited()
        .lua(lua_text!("mcs_label", Unspecified, mcs_label))
        .json("mcs_label", JsonForm::Text)
        .text(|job| &mut job.mcs_label),
    option(ALL, Opt::short('p', "partition", Required).about("names", "partition of the job"))
        .lua(lua_text!("partition", Partitions, policy.partitions))
        .json("partition", JsonForm::Text)
        .variables(&["SBATCH_PARTITION", "SALLOC_PARTITION", "SLURM_PARTITION"])
        .text(|job| &mut job.policy.partitions)
        .update(&["Pa[rtition]"], JobField::Partitions),
    option(ALL, Opt::short('q', "qos", Required).about("name", "quality of service"))
        .inherited()
        .lua(lua_text!("qos", Qos, policy.qos))
        .json("qos", JsonForm::Text)
        .variables(&["SBATCH_QOS", "SALLOC_QOS", "SLURM_QOS"])
        .text(|job| &mut job.policy.qos)
        .update(&["QO[S]"], JobField::Qos),
    option(ALL, Opt::long("wckey", Required).about("key", "key of the workload"))
        .inherited()
        .lua(lua_text!("wckey", Wckey, policy.wckey))
        .json("wckey", JsonForm::Text)
        .variables(&["SBATCH_WCKEY", "SALLOC_WCKEY", "SLURM_WCKEY"])
        .text(|job| &mut job.policy.wckey)
        .update(&["W[CKey]"], JobField::Wckey),
    RequestField::without_option()
        .json("admin_comment", JsonForm::Text)
        .text(|job| &mut job.admin_comment)
        .update(&["AdminC[omment]"], JobField::AdminComment),
];

fn mail_types(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.notify.mail_types = mail::parse(input.text()).ok_or(OptionError::Specification(input.name))?;
    Ok(())
}
